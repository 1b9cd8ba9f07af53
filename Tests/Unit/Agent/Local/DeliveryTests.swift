import Model
import NIOCore
import ProconsulChecks
import ProconsulTestIsolation
import Testing

@testable import ProconsulKernel
@testable import ProconsulLocalAgent

/// Changes through the agent are in the catalog when they are answered.
@Suite(.exclusive) struct DeliveryTests {
  /// An agent after its first full sync.
  private func started(
    _ adjust: (inout LocalAgentSettings) -> Void = { $0.syncTimeout = .minutes(1) }
  ) async -> TestAgent {
    let test = TestAgent(probesAtOnce: false, adjust)
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    await TestAgent.settled()
    return test
  }

  @Test("a change is in the catalog when it is answered")
  func inTime() async throws {
    let test = await started()
    let (agent, catalog) = (test.agent, test.catalog)
    catalog.moveAway()
    try await test.register(
      #"{"Name": "web", "Connect": {"SidecarService": {}}, "Check": {"CheckID": "c", "TTL": "1h"}}"#)
    #expect(Set(catalog.catalog.services.map(\.id)) == ["web", "web-sidecar-proxy"])
    #expect(catalog.catalog.checks.contains { $0.checkID == "c" })
    try await test.registerCheck(#"{"ID": "n", "Name": "n", "TTL": "1h"}"#)
    #expect(catalog.catalog.checks.contains { $0.checkID == "n" })
    for (check, status) in [("c", "passing"), ("n", "warning")] {
      try await test.wait { done in
        do throws(LocalAgentError) {
          try agent.updateTTL(check: check, status: status, output: "", on: TestAgent.loop) { done(.success(())) }
        } catch {
          done(.failure(error))
        }
      }
      #expect(catalog.catalog.checks.first { $0.checkID == check }?.status == status)
    }
    try await test.wait { agent.setServiceMaintenance("web", true, reason: "", token: "", on: TestAgent.loop, $0) }
    #expect(catalog.catalog.checks.contains { $0.checkID == "_service_maintenance:web" })
    try await test.wait { agent.setNodeMaintenance(true, reason: "", token: "", on: TestAgent.loop, $0) }
    #expect(catalog.catalog.checks.contains { $0.checkID == CheckID.nodeMaintenance })
    try await test.wait { agent.setNodeMaintenance(false, reason: "", token: "", on: TestAgent.loop, $0) }
    try await test.deregisterCheck("n")
    #expect(!catalog.catalog.checks.contains { ["n", CheckID.nodeMaintenance].contains($0.checkID) })
    try await test.deregister("web")
    #expect(catalog.catalog.services.isEmpty && catalog.catalog.checks.isEmpty)
    agent.stop()
  }

  @Test("many concurrent changes are all synced, each written once")
  func atOnce() async throws {
    let test = await started()
    test.catalog.moveAway()
    let before = test.catalog.writes.count
    try await withThrowingTaskGroup(of: Void.self) { group in
      for number in 0..<100 {
        group.addTask {
          try await test.register(#"{"Name": "s\#(number)", "Check": {"TTL": "1h"}}"#)
          #expect(test.catalog.catalog.services.contains { $0.id == "s\(number)" })
        }
      }
      try await group.waitForAll()
    }
    #expect(test.catalog.writes.count - before == 100)
    test.agent.stop()
  }

  @Test("after repeated registrations, agent and catalog have the last definition")
  func repeated() async throws {
    let test = await started()
    test.catalog.moveAway()
    for port in 1...20 {
      async let other: Void = test.register(#"{"Name": "web", "Port": 9999}"#)
      try await test.register(#"{"Name": "web", "Port": 9999}"#)
      try await other
      try await test.deregister("web")
      #expect(test.catalog.catalog.services.isEmpty)
      try await test.register(#"{"Name": "web", "Port": \#(port)}"#)
      #expect(test.catalog.catalog.services.map(\.port) == [port])
    }
    test.agent.stop()
  }

  @Test("a change does not queue behind other pending changes")
  func overtaking() async throws {
    let test = TestAgent { $0.syncTimeout = .minutes(1) }
    for number in 0..<50 { try await test.register(#"{"Name": "old\#(number)"}"#) }
    test.catalog.lose { request in
      guard case .register(let request) = request else { return false }
      return request.service?.service.hasPrefix("old") == true
    }
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    try await test.register(#"{"Name": "new"}"#)
    #expect(test.catalog.catalog.services.map(\.id) == ["new"])
    test.catalog.release()
    await test.catalog.until { view, _ in view.services.count == 51 }
    test.agent.stop()
  }

  @Test("tags that others may change are read first, and the change is still in the catalog when it is answered")
  func tagOverride() async throws {
    let test = await started()
    test.catalog.moveAway()
    func define(port: Int) async throws {
      try await test.register(#"{"Name": "db", "Port": \#(port), "Tags": ["standby"], "EnableTagOverride": true}"#)
    }
    try await define(port: 1)
    test.catalog.edit { $0.services[0].tags = ["primary"] }
    try await define(port: 2)
    #expect(
      test.catalog.catalog.services.map(\.port) == [2] && test.catalog.catalog.services.map(\.tags) == [["primary"]])
    test.agent.stop()
  }

  @Test("a client without permission gets a response like any other")
  func denied() async throws {
    let test = await started()
    test.catalog.moveAway()
    test.catalog.forget(token: "weak")
    try await test.register(#"{"Name": "web"}"#, token: "weak")
    #expect(test.agent.service("web") != nil && test.catalog.catalog.services.isEmpty)
    #expect(test.agent.syncCounters.denials == 1)
    test.agent.stop()
  }

  @Test("unresponsive servers do not block clients, and everything is synced once they respond")
  func silentServers() async throws {
    let test = await started { $0.syncTimeout = .seconds(2) }
    test.catalog.lose { _ in true }
    for name in ["a", "b", "c"] { try await test.register(#"{"Name": "\#(name)"}"#) }
    #expect(test.agent.services().map(\.id) == ["a", "b", "c"] && test.catalog.catalog.services.isEmpty)
    test.catalog.release()
    await test.catalog.until { view, _ in view.services.count == 3 }
    await TestAgent.settled()
    test.catalog.moveAway()
    try await test.register(#"{"Name": "d"}"#)
    #expect(test.catalog.catalog.services.contains { $0.id == "d" })
    test.agent.stop()
  }

  @Test("without a leader, a change is answered as soon as the attempt has failed")
  func noLeader() async throws {
    let test = await started()
    test.catalog.fail(with: .noLeader)
    try await test.register(#"{"Name": "web"}"#)
    #expect(test.agent.service("web") != nil)
    test.agent.stop()
  }

  @Test("pending requests are answered when the agent stops")
  func stopped() async throws {
    let test = await started()
    test.catalog.lose { _ in true }
    async let registered: Void = test.register(#"{"Name": "web"}"#)
    while test.agent.service("web") == nil { await Task.yield() }
    test.agent.stop()
    try await registered
  }
}
