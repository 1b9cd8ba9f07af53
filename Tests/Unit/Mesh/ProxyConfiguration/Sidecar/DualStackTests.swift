import Model
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

@Suite struct DualStackTests {
  private let datacenter = TestDatacenter()

  private func snapshot(_ proxy: String) throws -> ProxySnapshot {
    var registration = try datacenter.registration(of: "web", proxy)
    registration.isDualStack = true
    var inputs = StateInputs([datacenter])
    return try ProxySnapshot.make(for: registration, from: &inputs).checkedInJSON()
  }

  @Test func upstreamsWithoutAnAddressListenOnBothLoopbackAddresses() throws {
    let snapshot = try snapshot(
      """
      {"Upstreams": [{"DestinationName": "a", "LocalBindPort": 1},
        {"DestinationName": "b", "LocalBindPort": 2, "LocalBindAddress": "127.0.0.1"},
        {"DestinationName": "c", "LocalBindPort": 3}, {"DestinationName": "d", "LocalBindPort": 3, "LocalBindAddress": "::1"},
        {"DestinationName": "e", "LocalBindSocketPath": "/e"}]}
      """)
    let expected = ["a:127.0.0.1:1", "a:::1:1", "b:127.0.0.1:2", "c:127.0.0.1:3", "d:::1:3", "e:/e"]
    #expect(snapshot.listeners.dropFirst().map(\.id) == expected)
  }

  @Test(arguments: [("", "127.0.0.1", "::1"), ("::1", "::1", ""), ("127.0.0.1", "127.0.0.1", "")])
  func onlyAServiceWithoutAnAddressIsTriedAtBoth(given: String, address: String, fallback: String) throws {
    let endpoint = try snapshot(#"{"LocalServiceAddress": "\#(given)"}"#).cluster("local_app").endpoints.first
    #expect(endpoint?.address == address && endpoint?.fallbackAddress == fallback)
  }

  @Test func aTransparentProxyAcceptsVirtualIPv6Addresses() throws {
    datacenter.registerSidecar(of: "api", node: "a")
    let listeners = try snapshot(#"{"Mode": "transparent"}"#).listeners.filter { $0.name == "outbound_listener" }
    #expect(listeners.map(\.address) == ["127.0.0.1", "::1"])
    #expect(listeners.last?.chains.map(\.match.destinations) == [["2000::1/128", "240.0.0.1/32"]])
  }
}
