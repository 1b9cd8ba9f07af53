import Basics
import Testing

@Suite struct IPAddressTests {
  @Test(
    arguments: [
      ("192.0.2.1", "192.0.2.1", [192, 0, 2, 1]), ("[192.0.2.1]", "192.0.2.1", [192, 0, 2, 1]),
      ("::ffff:192.0.2.1", "192.0.2.1", [192, 0, 2, 1]), ("0.0.0.0", "0.0.0.0", [0, 0, 0, 0]),
      ("[::1]", "::1", [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]),
      ("2001:DB8:0:0:1:0:0:1", "2001:db8::1:0:0:1", [32, 1, 13, 184, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1]),
    ] as [(String, String, [UInt8])])
  func addressesAreTextAndBytes(text: String, shown: String, bytes: [UInt8]) throws {
    let address = try #require(IPAddress(text))
    #expect(address.description == shown && address.bytes == bytes && address.isIPv4 == (bytes.count == 4))
    #expect(IPAddress(bytes) == address && IPAddress(bytes: bytes) == address && IPAddress(shown) == address)
  }

  @Test func mappedBytesAreAnIPv4Address() {
    let mapped = [UInt8](repeating: 0, count: 10) + [0xFF, 0xFF, 10, 1, 2, 3]
    #expect(IPAddress(mapped).bytes == [10, 1, 2, 3])
    #expect(IPAddress(bytes: mapped) == IPAddress("10.1.2.3"))
  }

  @Test(arguments: [
    "", "nohost", "1.2.3", "1.2.3.4.5", "1.2.3.256", "::1::", "[::1", "::1]", "[[::1]]", "[]", "fe80::1%lo",
  ])
  func otherTextsAreNoAddresses(text: String) { #expect(IPAddress(text) == nil) }

  @Test(arguments: [0, 3, 5, 15, 17])
  func otherNumbersOfBytesAreNoAddresses(count: Int) {
    let bytes = [UInt8](repeating: 1, count: count)
    #expect(IPAddress(bytes: bytes) == nil)
    #expect(IPAddress(bytes).description == "::")
  }

  @Test(arguments: [
    ("0.0.0.0", "unspecified special"), ("::", "unspecified special"), ("127.8.0.1", "loopback special"),
    ("::1", "loopback special"), ("128.0.0.1", ""), ("::2", ""), ("169.254.1.1", "local special"),
    ("fe80::1", "local special"), ("10.0.0.1", "special"), ("fd12::1", "special"), ("8.8.8.8", ""), ("2600::1", ""),
  ])
  func addressesHaveScopes(text: String, scopes: String) throws {
    let address = try #require(IPAddress(text))
    let found = [
      (address.isUnspecified, "unspecified"), (address.isLoopback, "loopback"), (address.isLinkLocal, "local"),
      (address.isSpecialPurpose, "special"),
    ]
    #expect(found.filter(\.0).map(\.1).joined(separator: " ") == scopes)
  }

  @Test func portsFollowAddressesAsInURLs() {
    #expect(IPAddress("192.0.2.1")?.with(port: 80) == "192.0.2.1:80")
    #expect(IPAddress("::1")?.with(port: 80) == "[::1]:80")
  }
}

@Suite struct NetworkTests {
  @Test(arguments: [
    ("10.0.0.0/8", "10.1.2.3", true), ("10.0.0.0/8", "11.1.2.3", false), ("127.0.0.1/32", "127.0.0.1", true),
    ("127.0.0.0/31", "127.0.0.1", true), ("127.0.0.0/31", "127.0.0.2", false), ("0.0.0.0/0", "8.8.8.8", true),
    ("0.0.0.0/0", "::1", false), ("::/0", "8.8.8.8", false), ("::/0", "fd12::1", true),
    ("fd00::/8", "fd12::1", true), ("fd00::/8", "fe80::1", false), ("10.0.0.0/8", "::ffff:10.0.0.1", true),
    ("2001:db8::/64", "2001:db8::ffff:0:0:1", true), ("2001:db8::/64", "2001:db8:0:1::1", false),
    ("2001:db8::/65", "2001:db8::7fff:0:0:1", true), ("2001:db8::/65", "2001:db8::8000:0:0:1", false),
    ("::1/128", "::1", true), ("::1/128", "::", false),
  ])
  func networksHaveAddresses(_ network: String, _ address: String, _ contained: Bool) throws {
    #expect(try #require(CIDR(network)).contains(try #require(IPAddress(address))) == contained)
  }

  @Test(arguments: [
    ("10.1.2.3/8", "10.0.0.0/8"), ("10.1.2.3/0", "0.0.0.0/0"), ("10.1.2.3/32", "10.1.2.3/32"),
    ("2001:db8:1:2:3:4:5:6/70", "2001:db8:1:2::/70"), ("2001:db8:ffff::1/33", "2001:db8:8000::/33"),
  ])
  func networksBeginWithTheirFirstAddress(text: String, shown: String) {
    #expect(CIDR(text)?.description == shown)
  }

  @Test(arguments: [
    "10.0.0.0", "10.0.0.0/33", "::/129", "x", "x/8", "10.0.0.0/", "10.0.0.0/-1", "", "10.0.0.0/+1", "10.0.0.0/8/8",
  ])
  func textsThatAreNoNetworks(_ text: String) { #expect(CIDR(text) == nil) }
}
