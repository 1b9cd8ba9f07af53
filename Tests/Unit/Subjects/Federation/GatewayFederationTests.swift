import Logging
import Model
import NIOCore
import NIOEmbedded
import ProconsulRaft
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulFederation
@testable import ProconsulKernel
@testable import ProconsulStore

@Suite struct GatewayFederationTests {
  private let store = StateStore()

  private func register(_ address: String, in store: StateStore, status: String = "passing", exposes: Bool = true) {
    var service = NodeService()
    service.kind = ServiceKind.meshGateway
    service.id = "gateway"
    service.service = "gateway"
    service.port = 8443
    service.taggedAddresses["wan"] = ServiceAddress(address: "203.0.113.1", port: 443)
    if exposes { service.meta["consul-wan-federation"] = "1" }
    var check = HealthCheck()
    check.checkID = "gateway"
    check.serviceID = "gateway"
    check.status = status
    var request = RegisterRequest()
    request.node = address
    request.address = address
    request.service = service
    request.checks = [check]
    store.apply(index: store.current.appliedIndex + 1, Command(request))
  }

  private func publish(_ datacenter: String) {
    let other = StateStore()
    register("10.9.0.1", in: other)
    var state = FederationState()
    state.datacenter = datacenter
    state.meshGateways = other.current.meshGateways().value.map { CheckServiceNode($0) }
    store.apply(index: store.current.appliedIndex + 1, Command(FederationStateRequest(.upsert, state)))
  }

  @Test(arguments: [
    ("dc3", [], ["10.0.0.1:8443", "10.0.0.2:8443"]),
    ("dc1", [], ["10.0.0.1:8443", "203.0.113.1:443", "gateway.example:8443", "10.0.0.2:8443"]),
    ("dc1", ["10.0.0.1:8443"], ["203.0.113.1:443", "gateway.example:8443", "10.0.0.1:8443", "10.0.0.2:8443"]),
  ])
  func healthyLocalGatewaysComeFirst(target: String, avoided: [String], expected: [String]) {
    register("10.0.0.1", in: store)
    register("10.0.0.2", in: store, status: "critical")
    register("10.0.0.3", in: store, exposes: false)
    publish("dc1")
    var choice = GatewayChoice(primary: "dc1")
    choice.configured = ["gateway.example"]
    #expect(choice.addresses(for: target, in: store.current, avoiding: Set(avoided)) == expected)
  }

  @Test func theStateOfADatacenterThatLeftIsDeletedAfterAnHour() {
    for datacenter in ["dc1", "dc2", "dc3"] { publish(datacenter) }
    let loop = EmbeddedEventLoop()
    let logger = Logger(label: "dc1")
    let proposals = LeaderProposals(logger: logger)
    proposals.start { [store] command, completion in
      let index = store.current.appliedIndex + 1
      completion(.success(Applied(index: index, result: store.apply(index: index, command))))
    }
    let leader = LeaderContext(
      datacenter: "dc1", store: store, proposals: proposals, secondary: nil, loop: loop, logger: logger, now: { 0 },
      holdsLease: { true }, components: Components())
    let pruner = FederationPruner(FederatedDatacenters { ["dc2"] }, leader)
    pruner.startLeading()
    defer { pruner.stopLeading() }
    loop.advanceTime(by: .minutes(59))
    #expect(store.current.federationStates().value.count == 3)
    loop.advanceTime(by: .minutes(1))
    #expect(store.current.federationStates().value.map(\.value.datacenter) == ["dc1", "dc2"])
  }
}
