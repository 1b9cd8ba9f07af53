import Model
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

/// What a gateway needs is asked for before anybody has answered, so that it is there soon.
@Suite struct GatewayQuestionsTests {
  private func asked(_ kind: String) -> Set<String> {
    var service = NodeService()
    (service.kind, service.id, service.service, service.port) = (kind, "gw", "gw", 8443)
    var inputs = SilentInputs()
    _ = ProxySnapshot.make(
      for: ProxyRegistration(node: Node(), service: service, datacenter: "dc1", allowsByDefault: true), from: &inputs)
    return inputs.asked
  }

  @Test func eachKindAsksForWhatSaysWhatIsBehindIt() {
    let all: Set = ["ConnectCA.Roots", "certificate of gw", "ConfigEntry.Get"]
    #expect(asked(ServiceKind.apiGateway) == all)
    #expect(asked(ServiceKind.ingressGateway) == all.union(["Catalog.GatewayServices"]))
    #expect(asked(ServiceKind.terminatingGateway) == all.union(["Catalog.GatewayServices"]))
    // Other datacenters may be out of reach.
    let mesh: Set = [
      "Catalog.ServiceList", "ConfigEntry.List", "(FederationState.ListMeshGateways)",
      "(PeeringService.TrustBundleListByService)",
    ]
    #expect(asked(ServiceKind.meshGateway) == all.union(mesh))
  }
}
