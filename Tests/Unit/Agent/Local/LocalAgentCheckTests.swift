import Model
import NIOCore
import ProconsulChecks
import ProconsulRPC
import ProconsulServer
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulLocalAgent

@Suite(.exclusive) struct LocalAgentCheckTests {
  @Test("an application reports its own health")
  func ttl() async throws {
    let test = TestAgent()
    try await test.registerCheck(#"{"ID": "mem", "Name": "Memory", "Notes": "n", "TTL": "10m"}"#)
    #expect(test.status("mem") == "critical")
    try test.agent.updateTTL(check: "mem", status: "warning", output: "70%")
    #expect(test.status("mem") == "warning" && test.agent.check("mem")?.output == "70%")
    try test.agent.updateTTL(check: "mem", status: "passing", output: "")
    #expect(test.status("mem") == "passing" && test.agent.check("mem")?.output == "")
    test.agent.stop()
  }

  @Test("invalid updates are rejected")
  func ttlErrors() async throws {
    let test = TestAgent()
    try await test.registerCheck(#"{"ID": "mem", "Name": "Memory", "TTL": "10m"}"#)
    try await test.registerCheck(#"{"ID": "al", "Name": "al", "AliasService": "absent"}"#)
    func text(_ id: String, _ status: String) -> String? {
      #expect(throws: LocalAgentError.self) { try test.agent.updateTTL(check: id, status: status, output: "") }?
        .description
    }
    #expect(text("mem", "bogus") == "Invalid check status: 'bogus'")
    #expect(text("mem", "") == "Invalid check status: ''")
    #expect(text("mem", "maintenance") == "Invalid check status: 'maintenance'")
    #expect(
      text("absent", "passing")
        == "Unknown check ID \"absent\". GET /v1/agent/checks lists this agent's IDs, which may differ from the names.")
    #expect(text("al", "passing") == "CheckID \"al\" does not have associated TTL")
    await #expect(throws: LocalAgentError.noSuchService(id: "absent")) {
      try await test.registerCheck(#"{"Name": "x", "TTL": "1m", "ServiceID": "absent"}"#)
    }
    await #expect(throws: LocalAgentError.unknownCheck(id: "absent")) { try await test.deregisterCheck("absent") }
    test.agent.stop()
  }

  @Test("an alias follows the health of a service of this agent")
  func alias() async throws {
    let test = TestAgent()
    try await test.register(#"{"Name": "main", "Check": {"CheckID": "m", "TTL": "10m", "Status": "passing"}}"#)
    try await test.register(#"{"Name": "copy", "Check": {"CheckID": "alias", "AliasService": "main"}}"#)
    #expect(test.status("alias") == "passing")
    try test.agent.updateTTL(check: "m", status: "warning", output: "slow")
    #expect(test.status("alias") == "warning")
    #expect(test.agent.check("alias")?.output.contains("slow") == true)
    try await test.wait {
      test.agent.setServiceMaintenance("main", true, reason: "", token: "", on: TestAgent.loop, $0)
    }
    #expect(test.status("alias") == "critical")
    try await test.deregister("main")
    #expect(test.agent.check("alias")?.output == "Service main could not be found on node ")
    test.agent.stop()
  }

  @Test("maintenance keeps its first reason and ends without a trace")
  func maintenance() async throws {
    let test = TestAgent()
    let agent = test.agent
    try await test.register(#"{"Name": "web", "Tags": ["a"], "Check": {"TTL": "1m", "Status": "passing"}}"#)
    for reason in ["upgrade", "other"] {
      try await test.wait {
        agent.setServiceMaintenance("web", true, reason: reason, token: "", on: TestAgent.loop, $0)
      }
    }
    let check = try #require(agent.check("_service_maintenance:web"))
    #expect(check.notes == "upgrade" && check.status == "critical" && check.type == "maintenance")
    #expect(check.name == "Service Maintenance Mode" && check.serviceTags == ["a"] && check.interval == "")
    #expect(agent.health(serviceID: "web")?.status == .maintenance)
    try await test.wait { agent.setServiceMaintenance("web", false, reason: "", token: "", on: TestAgent.loop, $0) }
    #expect(agent.health(serviceName: "web").map(\.status) == [.passing])
    try await test.wait { agent.setNodeMaintenance(true, reason: "", token: "", on: TestAgent.loop, $0) }
    #expect(
      agent.check("_node_maintenance")?.notes
        == "This node was put into maintenance mode without a reason.")
    #expect(agent.health(serviceID: "web")?.status == .maintenance)
    try await test.wait { agent.setNodeMaintenance(false, reason: "", token: "", on: TestAgent.loop, $0) }
    try await test.wait { agent.setNodeMaintenance(false, reason: "", token: "", on: TestAgent.loop, $0) }
    #expect(agent.checks().map(\.checkID) == ["service:web"])
    await #expect(throws: LocalAgentError.unknownService(id: "none")) {
      try await test.wait { agent.setServiceMaintenance("none", true, reason: "", token: "", on: TestAgent.loop, $0) }
    }
    agent.stop()
  }

  @Test("outputs are discarded if configured")
  func discardedOutput() async throws {
    let test = TestAgent { $0.discardsCheckOutput = true }
    try await test.registerCheck(#"{"Name": "mem", "TTL": "10m"}"#)
    try test.agent.updateTTL(check: "mem", status: "warning", output: "70%")
    #expect(test.status("mem") == "warning" && test.agent.check("mem")?.output == "")
    test.agent.stop()
  }

  @Test(
    "a check that is registered again keeps its health until its next result, whatever kind it is and whatever else changed",
    arguments: [
      #""TTL": "1h""#, #""TCP": "127.0.0.1:1", "Interval": "1h""#, #""UDP": "127.0.0.1:1", "Interval": "1h""#,
      #""HTTP": "http://127.0.0.1:1/", "Interval": "1h""#, #""GRPC": "127.0.0.1:1", "Interval": "1h""#,
      #""H2PING": "127.0.0.1:1", "Interval": "1h""#, #""Args": ["true"], "Interval": "1h""#,
      #""DockerContainerID": "abc", "Args": ["true"], "Interval": "1h""#,
    ])
  func registeredAgain(kind: String) async throws {
    // Nothing is probed during the test.
    let test = TestAgent(probesAtOnce: false, scripts: true)
    try await test.register(#"{"Name": "web"}"#)
    for owner in ["", "web"] {
      let id = "c\(owner)"
      func register(_ more: String) async throws {
        try await test.registerCheck(#"{"ID": "\#(id)", "Name": "c", "ServiceID": "\#(owner)", \#(kind)\#(more)}"#)
      }
      try await register(#", "Status": "warning""#)
      #expect(test.status(id) == "warning")
      try await register("")
      #expect(test.status(id) == "warning")
      try await register(#", "Notes": "another definition", "Status": "critical""#)
      #expect(test.status(id) == "warning" && test.agent.check(id)?.notes == "another definition")
      try await test.deregisterCheck(id)
      try await register("")
      #expect(test.status(id) == "critical")
    }
    test.agent.stop()
  }
}
