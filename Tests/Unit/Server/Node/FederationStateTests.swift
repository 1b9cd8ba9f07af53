import Model
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulFederation
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// What datacenters tell each other, through the servers of the primary one.
@Suite(.exclusive) struct FederationStateTests {
  private static func state(of datacenter: String, gateway: String) -> FederationState {
    var (node, service) = (Node(), NodeService())
    (node.node, node.address) = (gateway, "192.0.2.1")
    (service.id, service.service, service.kind) = (gateway, gateway, ServiceKind.meshGateway)
    var instance = CheckServiceNode()
    (instance.node, instance.service) = (Row(node), Row(service))
    var state = FederationState()
    (state.datacenter, state.meshGateways) = (datacenter, [instance])
    return state
  }

  @Test func whatADatacenterTellsIsKeptInThePrimaryAndReadEverywhere() async throws {
    let pair = try await Federation()
    #expect(try await pair.second.manage(FederationStateApply(.upsert, Self.state(of: "dc2", gateway: "gw"))))
    let kept = try #require(pair.first.node.store.current.federationState(of: "dc2").value?.value)
    #expect(kept.primaryModifyIndex == kept.modifyIndex && kept.modifyIndex > 0 && !kept.updatedAt.isUnset)
    #expect(pair.second.node.store.current.federationStates().value.isEmpty)
    for server in [pair.first, pair.second] {
      let found = try await server.read(FederationStateGet(of: "dc2"))
      #expect(found?.value == kept)
      let missing = try await server.read(FederationStateGet(of: "dc3"))
      #expect(missing == nil)
      let all = try await server.read(FederationStateList())
      #expect(all.map(\.value.datacenter) == ["dc2"])
    }
    try await pair.second.manage(FederationStateApply(.delete, Self.state(of: "dc2", gateway: "gw")))
    #expect(pair.first.node.store.current.federationStates().value.isEmpty)
    await pair.stop()
  }

  @Test func everyDatacenterKnowsTheMeshGatewaysOfAll() async throws {
    let pair = try await Federation(hasMesh: true)
    func known(_ server: TestServer) async throws -> [String: [String?]] {
      try await server.read(FederationGateways()).mapValues { $0.map { $0.node?.value.node } }
    }
    func register(_ gateway: String, at server: TestServer) async throws {
      var request = RegisterRequest()
      (request.node, request.address) = (gateway, "192.0.2.1")
      var service = NodeService()
      (service.id, service.service, service.kind, service.port) = ("gw", "gw", ServiceKind.meshGateway, 443)
      request.service = service
      try await server.manage(CatalogRegister(request))
    }
    try await register("a", at: pair.first)
    try await register("b", at: pair.second)
    for server in [pair.first, pair.second] {
      try await eventually { try await known(server) == ["dc1": ["a"], "dc2": ["b"]] }
    }
    var gone = DeregisterRequest()
    gone.node = "b"
    try await pair.second.manage(CatalogDeregister(gone))
    for server in [pair.first, pair.second] { try await eventually { try await known(server) == ["dc1": ["a"]] } }
    try await eventually { pair.isEqual }
    // The way to the primary is known where the primary is not reached.
    await pair.first.stop()
    #expect(try await known(pair.second) == ["dc1": ["a"]])
    await pair.second.stop()
  }

  @Test func requestsThatAreNotWholeAreRefused() {
    var request = FederationStateRequest()
    #expect(throws: ServerError.invalid("unknown federation state operation \"\"")) {
      try FederationStateApply(request: request)
    }
    request.op = "upsert"
    #expect(throws: ServerError.invalid("the request has no federation state")) {
      try FederationStateApply(request: request)
    }
  }
}
