import Model
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes

/// What the configuration says about requests, also while clients are connected.
@Suite struct SettingsTests {
  @Test func newRulesCountFromTheNextRequestOnOnOpenConnections() throws {
    let client = try Client()
    #expect(try client.call("PUT /v1/kv/a", body: "x").status == 200)
    var settings = client.gate.api.settings.values
    settings.blockedEndpoints = ["/v1/session"]
    settings.responseHeaders = [("X-Custom", "yes")]
    settings.allowWriteFrom = [CIDR("10.0.0.0/8")].compactMap { $0 }
    client.gate.api.update(settings)
    #expect(try client.call("PUT /v1/kv/a", body: "x").status == 403)
    #expect(try client.call("GET /v1/session/list").status == 403)
    #expect(try client.call("GET /v1/kv/a")["X-Custom"] == "yes")
    client.gate.api.update(HTTPSettings())
    #expect(try client.call("PUT /v1/kv/a", body: "x").status == 200)
    #expect(try client.call("GET /v1/session/list")["X-Custom"] == nil)
  }

  @Test(arguments: [
    ("/v1/catalog/nodes", "stale"), ("/v1/health/service/a", "stale"), ("/v1/catalog/nodes?leader", "leader"),
    ("/v1/catalog/nodes?consistent", "consistent"), ("/v1/catalog/nodes?dc=dc1", "stale"), ("/v1/kv/a", nil),
  ])
  func discoveryMaxStaleMakesCatalogReadsStale(path: String, mode: String?) throws {
    let client = try Client { $0.discoveryMaxStale = .seconds(10) }
    #expect(try client.call("GET \(path)")["X-Consul-Effective-Consistency"] == mode)
    #expect(try Client().call("GET /v1/catalog/nodes")["X-Consul-Effective-Consistency"] == "leader")
  }

  @Test func otherDatacentersAreShownWithTheirAddressesForOthers() throws {
    var node = Node()
    node.address = "10.0.0.1"
    var service = NodeService()
    (service.address, service.port) = ("10.0.0.2", 80)
    let plain = ServiceInstance(node: Row(node), service: Row(service), checks: []).withWANAddresses
    #expect(plain.node.value.address == "10.0.0.1" && plain.service.value.address == "10.0.0.2")
    node.taggedAddresses["wan"] = "192.0.2.1"
    service.taggedAddresses["wan"] = ServiceAddress(address: "192.0.2.2", port: 8080)
    let shown = [ServiceInstance(node: Row(node), service: Row(service), checks: [])].withWANAddresses
    #expect(shown.map(\.node.value.address) == ["192.0.2.1"])
    #expect(shown.map(\.service.value.address) == ["192.0.2.2"] && shown.map(\.service.value.port) == [8080])
    let client = try Client { $0.translatesWANAddresses = true }
    for request in [
      "GET /v1/catalog/nodes", "GET /v1/catalog/nodes?dc=elsewhere", "GET /v1/health/service/web", "GET /v1/kv/absent",
      "GET /v1/kv/a?index=x", "POST /v1/kv/a", "PUT /v1/kv/a",
    ] {
      #expect(try client.call(request)["X-Consul-Translate-Addresses"] == "true", "\(request)")
    }
    #expect(try Client().call("GET /v1/catalog/nodes")["X-Consul-Translate-Addresses"] == nil)
  }
}
