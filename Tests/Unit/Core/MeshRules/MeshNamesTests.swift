import Model
import ProconsulMeshRules
import ProconsulTestSupport
import Testing

@Suite struct MeshNamesTests {
  private let names = MeshNames(trustDomain: "id.consul")
  private let web = ServiceName("web")

  @Test func serverNamesEndInTheSuffixThatMeshGatewaysMatch() {
    #expect(names.serverNameSuffix(datacenter: "dc1") == "dc1.internal.id.consul")
    #expect(names.serverName(web, datacenter: "dc1") == "web.default.dc1.internal.id.consul")
    #expect(names.serverName(web, subset: "v1", datacenter: "dc1") == "v1.web.default.dc1.internal.id.consul")
    #expect(
      names.serverName(web, destination: "API.example.com", datacenter: "dc1")
        == "destination.api-example-com.web.default.dc1.internal.id.consul")
  }

  @Test func queriesAndPeersHaveTheirOwnSuffixes() {
    #expect(names.serverName(preparedQuery: "near", datacenter: "dc1") == "near.default.dc1.query.id.consul")
    #expect(
      names.clusterName(imported: PeeredServiceName("web", peer: "east")) == "web.default.east.external.id.consul")
    #expect(names.peeringServerName(datacenter: "dc1") == "server.dc1.peering.id.consul")
  }

  @Test func aTargetIsInADatacenterOrAtAPeer() {
    #expect(
      MeshNames.targetID(PeeredServiceName("web"), subset: "v1", datacenter: "dc1") == "v1.web.default.default.dc1")
    #expect(
      MeshNames.targetID(PeeredServiceName("web", peer: "east"), datacenter: "") == "web.default.default.external.east")
  }
}
