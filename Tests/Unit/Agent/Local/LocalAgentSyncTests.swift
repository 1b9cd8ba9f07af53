import Model
import NIOCore
import ProconsulChecks
import ProconsulKernel
import ProconsulTestIsolation
import Testing

@testable import ProconsulLocalAgent

@Suite(.exclusive) struct LocalAgentSyncTests {
  @Test("changes are synced to the catalog one by one")
  func follows() async throws {
    let test = TestAgent()
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    try await test.register(#"{"Name": "web", "Check": {"CheckID": "c", "TTL": "10m", "Status": "passing"}}"#)
    await test.catalog.until { view, _ in view.services.contains { $0.id == "web" } && view.checks.count == 1 }
    try test.agent.updateTTL(check: "c", status: "critical", output: "dead")
    await test.catalog.until { view, _ in view.checks.map(\.output) == ["dead"] }
    #expect(test.catalog.catalog.checks.first?.status == "critical")
    try await test.deregister("web")
    await test.catalog.until { view, _ in view.services.isEmpty && view.checks.isEmpty }
    test.agent.stop()
  }

  @Test("a full sync removes entries that others registered on the node, except those of the servers")
  func foreign() async throws {
    let test = TestAgent()
    test.catalog.edit { view in
      view.node = Node()
      view.services = [.make("foreign"), .make("consul")]
      view.checks = [.make(CheckID.serfHealth), .make("alien")]
    }
    test.agent.start()
    await test.catalog.until { view, _ in
      view.services.map(\.id) == ["consul"] && view.checks.map(\.checkID) == [CheckID.serfHealth]
    }
    test.agent.stop()
  }

  @Test("without servers nothing is lost: everything is synced once they are available")
  func serversComeLater() async throws {
    let test = TestAgent()
    test.catalog.fail(with: .noLeader)
    test.agent.start()
    await test.catalog.until { _, views in views == 1 }
    try await test.register(#"{"Name": "web"}"#)
    test.catalog.fail(with: nil)
    test.agent.serversAvailable()
    await test.catalog.until { view, _ in view.services.map(\.id) == ["web"] }
    test.agent.stop()
  }

  @Test("after a write with an unknown outcome, a full sync begins with a write that fences it off")
  func uncertainWrite() async throws {
    let test = TestAgent()
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    test.catalog.fail(with: .rejected("no response"))
    try await test.register(#"{"Name": "web"}"#)
    await TestAgent.settled()
    test.catalog.fail(with: nil)
    test.agent.serversAvailable()
    await test.catalog.until { view, _ in view.services.count == 1 }
    let services = test.catalog.writes.map { if case .register(let request) = $0 { request.service?.id } else { "?" } }
    #expect(services == [nil, nil, "web"])
    test.agent.stop()
  }

  @Test("many registrations are synced in one round")
  func many() async throws {
    let test = TestAgent()
    for number in 0..<300 { try await test.register(#"{"Name": "s\#(number)", "Check": {"TTL": "1m"}}"#) }
    test.agent.start()
    await test.catalog.until { view, _ in view.services.count == 300 && view.checks.count == 300 }
    // The node and each service with its check: nothing is written twice.
    #expect(test.catalog.writes.count == 301)
    test.agent.stop()
  }

  @Test("a denied write is not retried immediately, and the others continue")
  func denied() async throws {
    let test = TestAgent()
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    test.catalog.fail(with: .permissionDenied("service:write"))
    try await test.register(#"{"Name": "web"}"#, token: "weak")
    await TestAgent.settled()
    #expect(test.agent.syncCounters.denials == 1)
    test.catalog.fail(with: nil)
    try await test.register(#"{"Name": "other"}"#)
    await test.catalog.until { view, _ in view.services.contains { $0.id == "other" } }
    test.agent.stop()
  }

  @Test("a reload sends the services of files that were denied before")
  func reloadAfterDenial() async throws {
    let test = TestAgent()
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    let services = [try ServiceDefinition(definition: #"{"Name": "web", "Token": "created-later"}"#)]
    test.catalog.fail(with: .tokenNotFound)
    try await test.register(#"{"Name": "web"}"#, token: "created-later")
    await TestAgent.settled()
    #expect(test.agent.syncCounters.denials > 0)
    test.catalog.fail(with: nil)
    try test.agent.load(services: services, checks: [])
    await TestAgent.settled()
    #expect(test.catalog.catalog.services.map(\.id) == ["web"])
    test.agent.stop()
  }

  @Test("a service is deregistered immediately although its token was deleted")
  func removalAfterToken() async throws {
    let test = TestAgent()
    test.agent.start()
    try await test.register(#"{"Name": "web", "Check": {"CheckID": "c", "TTL": "10m"}}"#, token: "of-web")
    await test.catalog.until { view, _ in view.services.count == 1 && view.checks.count == 1 }
    test.catalog.forget(token: "of-web")
    try await test.deregister("web")
    await test.catalog.until { view, _ in view.services.isEmpty && view.checks.isEmpty }
    #expect(test.agent.syncCounters.denials == 0)
    test.agent.stop()
  }

  @Test(
    "while another node has this one's name, nothing of it is touched and nothing here is given up",
    arguments: [
      ServerError.nodeRefused("rpc error making call: failed inserting node: Node name n1 is reserved by node x"),
      .permissionDenied("node:write"),
    ])
  func refusedNode(error: ServerError) async throws {
    let test = TestAgent()
    test.catalog.edit { view in
      view.node = Node()
      view.node?.id = "11111111-e3d5-4c25-3047-c60e7594821a"
      view.services = [.make("theirs")]
    }
    test.catalog.refuseNode(with: error)
    test.agent.start()
    try await test.register(#"{"Name": "web", "Check": {"CheckID": "c", "TTL": "10m"}}"#)
    for round in 1...3 {
      await test.catalog.until { _, views in views >= round }
      await TestAgent.settled()
      try test.agent.updateTTL(check: "c", status: "passing", output: "\(round)")
      test.agent.serversAvailable()
    }
    await TestAgent.settled()
    #expect(test.agent.syncCounters.refusals >= 3)
    #expect(test.catalog.writes.isEmpty)
    #expect(test.agent.service("web") != nil && test.status("c") == "passing")
    test.catalog.refuseNode(with: nil)
    test.agent.serversAvailable()
    await test.catalog.until { view, _ in view.services.map(\.id) == ["web"] && view.checks.map(\.status) == ["passing"]
    }
    test.agent.stop()
  }

  @Test("a changed check is synced without its service, unless the catalog has lost the service")
  func checkAlone() async throws {
    let test = TestAgent()
    test.agent.start()
    try await test.register(#"{"Name": "web", "Port": 80, "Check": {"CheckID": "c", "TTL": "10m"}}"#)
    await test.catalog.until { view, _ in view.checks.count == 1 }
    test.catalog.edit { $0.services = [.make("web", port: 81)] }
    try test.agent.updateTTL(check: "c", status: "passing", output: "")
    await test.catalog.until { view, _ in view.checks.map(\.status) == ["passing"] }
    #expect(test.catalog.catalog.services.map(\.port) == [81])
    test.catalog.edit { view in (view.services, view.checks) = ([], []) }
    try test.agent.updateTTL(check: "c", status: "warning", output: "")
    await test.catalog.until { view, _ in view.checks.map(\.status) == ["warning"] }
    #expect(test.catalog.catalog.services.map(\.port) == [80])
    test.agent.stop()
  }

  @Test("with enable_tag_override, no write of the service or its checks changes the catalog's tags")
  func tagOverride() async throws {
    let test = TestAgent()
    test.agent.start()
    func define(port: Int, tags: String) async throws {
      try await test.register(
        #"{"Name": "db", "Port": \#(port), "Tags": [\#(tags)], "EnableTagOverride": true, "#
          + #""Check": {"CheckID": "c", "TTL": "10m"}}"#)
    }
    func expect(tags: [String], port: Int, status: String) async {
      await test.catalog.until { view, _ in
        view.services.map(\.port) == [port] && view.checks.map(\.status) == [status]
      }
      await TestAgent.settled()
      #expect(test.catalog.catalog.services.map(\.tags) == [tags])
    }
    try await define(port: 1, tags: #""standby""#)
    await expect(tags: ["standby"], port: 1, status: "critical")
    test.catalog.edit { $0.services[0].tags = ["primary"] }
    try test.agent.updateTTL(check: "c", status: "passing", output: "")
    await expect(tags: ["primary"], port: 1, status: "passing")
    try await test.wait { test.agent.setServiceMaintenance("db", true, reason: "", token: "", on: TestAgent.loop, $0) }
    await test.catalog.until { view, _ in view.checks.count == 2 }
    #expect(test.catalog.catalog.services.map(\.tags) == [["primary"]])
    try await test.wait { test.agent.setServiceMaintenance("db", false, reason: "", token: "", on: TestAgent.loop, $0) }
    await test.catalog.until { view, _ in view.checks.count == 1 }
    // The same definition with another port, before the first full sync.
    try await define(port: 2, tags: #""standby""#)
    await expect(tags: ["primary"], port: 2, status: "passing")
    // A definition with new tags overrides them.
    try await define(port: 2, tags: #""backup""#)
    await test.catalog.until { view, _ in view.services.map(\.tags) == [["backup"]] }
    test.catalog.edit { $0.services[0].tags = ["primary"] }
    try await define(port: 3, tags: #""backup""#)
    await expect(tags: ["primary"], port: 3, status: "passing")
    test.agent.stop()
  }

  @Test("tags that others may change are not written before they were read", arguments: [true, false])
  func unknownTags(isDenied: Bool) async throws {
    let test = TestAgent()
    test.agent.start()
    func define(port: Int) async throws {
      try await test.register(#"{"Name": "db", "Port": \#(port), "Tags": ["standby"], "EnableTagOverride": true}"#)
    }
    try await define(port: 1)
    await test.catalog.until { view, _ in view.services.map(\.port) == [1] }
    await TestAgent.settled()
    test.catalog.edit { $0.services[0].tags = ["primary"] }
    test.catalog.refuseView(with: isDenied ? .permissionDenied("") : .noLeader)
    try await define(port: 2)
    await TestAgent.settled()
    // Without read permission, the agent uses its own tags.
    #expect(test.catalog.catalog.services.map(\.port) == [isDenied ? 2 : 1])
    test.catalog.refuseView(with: nil)
    try await define(port: 3)
    await test.catalog.until { view, _ in view.services.map(\.port) == [3] }
    #expect(test.catalog.catalog.services.map(\.tags) == [[isDenied ? "standby" : "primary"]])
    test.agent.stop()
  }

  @Test("a mesh-native application gets its virtual IP with its first check result")
  func nativeAddress() async throws {
    let test = TestAgent()
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    try await test.register(
      #"{"Name": "app", "Port": 9, "Connect": {"Native": true}, "Check": {"CheckID": "c", "TTL": "1m"}}"#)
    await test.catalog.until { view, _ in view.services.contains { $0.id == "app" } }
    await TestAgent.settled()
    #expect(test.agent.service("app")?.taggedAddresses["consul-virtual"] == nil)
    try test.agent.updateTTL(check: "c", status: "passing", output: "")
    await test.catalog.until { view, _ in view.checks.first?.status == "passing" }
    #expect(test.agent.service("app")?.taggedAddresses["consul-virtual"]?.address == "240.0.0.1")
    test.agent.stop()
  }
}

extension TestAgent {
  /// Returns once the loop has finished all queued work and its consequences.
  static func settled() async {
    for _ in 0..<8 { try? await loop.submit {}.get() }
  }
}
