import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

@Suite struct MeshGatewayTests {
  let datacenter = TestDatacenter()

  private func gateway(_ config: String = "{}", others: [TestDatacenter] = []) throws -> ProxySnapshot {
    try datacenter.gateway(ServiceKind.meshGateway, "mgw", config: config, others: others) {
      $0.address = "10.0.0.7"
      $0.taggedAddresses = [
        "lan": ServiceAddress(address: "10.0.0.7", port: 8443),
        "wan": ServiceAddress(address: "198.51.100.7", port: 443),
        "consul-virtual": ServiceAddress(address: "240.0.0.1", port: 8443),
      ]
    }
  }

  private func places(_ snapshot: ProxySnapshot) -> [String] {
    snapshot.listeners.map { "\($0.name) \($0.address):\($0.port)" }
  }

  @Test func servicesOfTheMeshAndTheirSubsetsAreReachedByTheirServerNames() throws {
    datacenter.register("web", node: "a", port: 8080)
    datacenter.registerSidecar(of: "web", node: "a")
    datacenter.register("alone", node: "b", port: 80)
    try datacenter.write(
      #"{"Kind": "service-resolver", "Name": "web", "Subsets": {"two": {"Filter": "Service.Meta.v == \"2\""}}}"#)
    let snapshot = try gateway(#"{"connect_timeout_ms": 7000}"#)
    #expect(snapshot.clusters.map(\.name) == [clusterName("web"), clusterName("two.web")])
    #expect(snapshot.clusters.allSatisfy { $0.connectTimeout == .seconds(7) && $0.tls == nil })
    #expect(try datacenter.endpoints(snapshot.clusters[0].source)?.map(\.port) == [21000])
    #expect(try datacenter.endpoints(snapshot.clusters[1].source) == [])
    let listener = try #require(snapshot.listeners.first)
    #expect(listener.readsServerName && listener.direction == .unspecified)
    #expect(listener.chains.map(\.label) == ["mesh_gateway_local.default"])
    #expect(listener.chains.allSatisfy { $0.goesByServerName && $0.tls == nil })
  }

  @Test func optionsSayWhereItListens() throws {
    #expect(places(try gateway()) == ["default 10.0.0.7:8443"])
    let tagged = try gateway(#"{"envoy_mesh_gateway_bind_tagged_addresses": true}"#)
    #expect(places(tagged) == ["default 10.0.0.7:8443", "wan 198.51.100.7:443"])
    #expect(tagged.listeners.last?.chains.map(\.label) == ["mesh_gateway_local.wan"])
    let chosen = try gateway(
      #"""
      {"envoy_gateway_no_default_bind": true, "envoy_gateway_bind_addresses": {"b": {"address": "0.0.0.0", "port": 2},
      "a": {"address": "::", "port": 1}, "wrong": {"address": "name.example.com", "port": 3}}}
      """#)
    #expect(places(chosen) == ["a :::1", "b 0.0.0.0:2"])
  }

  @Test func otherDatacentersAreReachedThroughTheirGateways() throws {
    let far = TestDatacenter("dc2")
    far.register("mgw", kind: ServiceKind.meshGateway, node: "g", port: 8443) {
      $1.taggedAddresses["wan"] = ServiceAddress(address: "203.0.113.9", port: 443)
    }
    for name in ["dc1", "dc2"] {
      var state = FederationState()
      (state.datacenter, state.meshGateways) = (name, [CheckServiceNode()])
      datacenter.apply(.federationState(FederationStateRequest(.upsert, state)))
    }
    let snapshot = try gateway(others: [far])
    let name = "dc2.internal.td.consul"
    #expect(snapshot.clusters.map(\.name) == [name])
    let found = try datacenter.endpoints(snapshot.clusters[0].source, others: [far])
    #expect(found == [ProxyEndpoint("203.0.113.9", 443, weight: 1)])
    let chains = try #require(snapshot.listeners.first?.chains)
    #expect(chains.map(\.match.serverNames) == [["*.\(name)"], []] && chains.map(\.cluster) == [name, nil])

    far.register("mgw", kind: ServiceKind.meshGateway, node: "g", port: 8443) {
      $1.taggedAddresses["wan"] = ServiceAddress(address: "gw.example.com", port: 443)
    }
    let named = try gateway(others: [far]).cluster(name)
    #expect(named.discovery == .dns && named.endpoints.map(\.address) == ["gw.example.com"])
    let lasting = try gateway(
      #"{"envoy_gateway_remote_tcp_enable_keepalive": true, "envoy_gateway_remote_tcp_keepalive_time": 60}"#)
    #expect(try lasting.cluster(name).keepAlive?.time == 60 && named.keepAlive == nil)
    // While the other datacenter is out of reach, its cluster waits for gateways.
    #expect(try gateway().cluster(name).discovery == .followed)
  }
}
