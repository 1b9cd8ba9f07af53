import Model
import Testing

@testable import ProconsulCLI

/// Proxies of an agent, and services for other clusters.
struct MeshListTests {
  @Test("Below a proxy stands what keeps it from being up to date")
  func proxies() throws {
    let proxies = try Dynamic(
      json: Array(
        #"""
        [{"ID": "web-sidecar-proxy", "Kind": "connect-proxy", "Service": "web", "EnvoyVersion": "1.40.0",
          "Resources": [{"Type": "clusters", "Count": 3}, {"Type": "listeners", "Count": 2}]},
         {"ID": "edge", "Kind": "ingress-gateway", "Service": "edge", "EnvoyVersion": "1.36.2", "WaitsFor": ["roots"],
          "Problems": ["lua: no script"], "Resources": [
            {"Type": "listeners", "Count": 0, "Refused": ["a", "b"], "Refusal": "port\ntaken"}]}]
        """#.utf8))
    #expect(
      ProxiesCommand.table(proxies.array ?? []) == #"""
        Proxy              Service  Kind             Envoy   State       Resources
        web-sidecar-proxy  web      connect-proxy    1.40.0  up to date  3 clusters, 2 listeners
        edge               edge     ingress-gateway  1.36.2  behind      0 listeners
          ! refused listeners a, b: port\ntaken
          ! lua: no script
          ! waits for roots
        """#)
  }

  @Test("An export adds consumers, once each, and keeps the others")
  func export() {
    var entry = ExportedServices()
    let changes = [
      entry.export("web", toPeers: ["east", "west"], partitions: []),
      entry.export("web", toPeers: ["west"], partitions: []), entry.export("api", toPeers: ["east"], partitions: []),
      entry.export("web", toPeers: ["north", "east"], partitions: ["beta"]),
    ]
    #expect(changes == [true, false, true, true])
    #expect(entry.services.map(\.name) == ["web", "api"])
    #expect(entry.services.map { $0.consumers.map(\.peer) } == [["east", "west", "north", ""], ["east"]])
    #expect(entry.services.first?.consumers.last?.partition == "beta")
  }
}
