import Basics
import Testing

@Suite struct HostAndPortTests {
  @Test(
    arguments: [
      ("web", "web", nil), ("web:80", "web", "80"), (":80", "", "80"), ("web:", "web", ""), ("web:http", "web", "http"),
      ("[::1]", "::1", nil), ("[::1]:80", "::1", "80"), ("::1", "::1", nil), ("2001:db8::1:80", "2001:db8::1:80", nil),
      ("", "", nil), ("[::1]80", nil, nil),
    ] as [(String, String?, String?)])
  func anAddressHasAHostAndMayHaveAPort(address: String, host: String?, port: String?) {
    let parts = HostAndPort(address)
    #expect(parts?.host == host && parts?.port == port)
  }

  @Test(
    arguments: [
      ("10.0.0.1:8300", "10.0.0.1"), ("[::1]:8300", "::1"), ("::1:8300", "::1"), ("web", nil), ("web:65536", nil),
      ("[::1]", nil),
    ] as [(String, String?)])
  func aRequiredPortFollowsTheLastColon(address: String, host: String?) {
    let parts = HostAndPort.split(address)
    #expect(parts?.host == host && parts?.port == host.map { _ in 8300 })
  }

  @Test func onlyIPv6AddressesAreJoinedWithBrackets() {
    #expect(["web", "10.0.0.1", "::1"].map { HostAndPort.join($0, 80) } == ["web:80", "10.0.0.1:80", "[::1]:80"])
  }
}
