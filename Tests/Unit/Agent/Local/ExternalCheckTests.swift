import Model
import Testing

@testable import ProconsulLocalAgent

@Suite struct ExternalCheckTests {
  private func node(_ name: String, isPinged: Bool = true) -> Row<Node> {
    var node = Node()
    node.node = name
    node.meta = [ExternalCheck.pingMark: String(isPinged)]
    return Row(node)
  }

  private func check(_ id: String, _ define: (inout CheckOptions) -> Void = { _ in }) -> Row<HealthCheck> {
    var check = HealthCheck()
    check.node = "db"
    check.checkID = id
    check.serviceID = "db"
    check.status = "passing"
    var definition = HealthCheckDefinition()
    define(&definition.options)
    check.definition = Boxed(definition)
    return Row(check)
  }

  @Test func eachNodeHasOneAgentAndOnlyThoseOfAnAgentThatFailsMove() {
    let nodes = (0..<90).map { node("n\($0)") }
    func shares(among agents: [String]) -> [Set<String>] {
      agents.map { Set(ExternalCheck.assigned(to: $0, among: agents, nodes: nodes, checks: []).checks.map(\.id.node)) }
    }
    let before = shares(among: ["a", "b", "c"])
    let after = shares(among: ["a", "b"])
    #expect(before.allSatisfy { $0.count > 15 } && before.map(\.count).reduce(0, +) == 90)
    #expect(zip(before, after).allSatisfy { $0.isSubset(of: $1) } && after.map(\.count).reduce(0, +) == 90)
  }

  @Test func onlyNetworkChecksRunAndAPingThatIsNoLongerWantedGoes() {
    let checks = [
      check("tcp") { $0.tcp = "db:5432" }, check("script") { $0.scriptArgs = ["/bin/true"] }, check("by hand"),
      check("service") { $0.osService = "sshd" }, check("ttl") { $0.ttl = .seconds(5) }, check(ExternalCheck.pingID),
    ]
    let assigned = ExternalCheck.assigned(to: "a", among: ["a"], nodes: [node("DB", isPinged: false)], checks: checks)
    #expect(assigned.checks.map(\.id.check) == ["tcp", "script", "service", "ttl"])
    #expect(
      assigned.checks.dropFirst().map(\.work) == [.unsupported(.script), .unsupported(.osService), .unsupported(.ttl)])
    #expect(assigned.obsolete.map(\.checkID) == [ExternalCheck.pingID])
  }

  @Test func aNewStatusIsWrittenAtOnceAndANewOutputOnceAMinute() {
    let external = ExternalCheck(stored: check("a").value, work: .ping(host: "db"))
    #expect(external.update(.critical, output: "", sinceLastWrite: .zero)?.status == "critical")
    #expect(external.update(.passing, output: "new", sinceLastWrite: .seconds(59)) == nil)
    #expect(external.update(.passing, output: "new", sinceLastWrite: .seconds(60))?.output == "new")
    #expect(external.update(.passing, output: "", sinceLastWrite: nil) == nil)
  }

  @Test(arguments: [(0, 9999, false), (1, 59, false), (1, 60, true), (300, 299, false), (300, 300, true)])
  func aServiceGoesAfterItWasCriticalForLongEnough(limit: Int, seconds: Int, goes: Bool) {
    let stored = check("a") { $0.deregisterCriticalServiceAfter = .seconds(limit) }.value
    #expect(
      ExternalCheck(stored: stored, work: .ping(host: "db")).deregistersService(criticalFor: .seconds(seconds)) == goes)
  }

  @Test(arguments: [(CheckStatus.critical, true), (.passing, false)])
  func aServiceThatIsRegisteredAgainGetsANewPeriod(status: CheckStatus, goes: Bool) {
    let stored = check("a") { $0.deregisterCriticalServiceAfter = .minutes(1) }.value
    var results = ExternalCheck.Results(ExternalCheck(stored: stored, work: .ping(host: "db")))
    _ = results.record(.critical, output: "", now: 0)
    results.check.stored.status = status.rawValue
    let action = results.record(.critical, output: "", now: 60_000_000_000)
    #expect((action == .deregisterService(of: results.check.stored)) == goes)
  }
}
