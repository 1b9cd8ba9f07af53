import Model
import ProconsulBaseSubjects
import Testing

@testable import ProconsulLastGood

@Suite struct FirstHandTests {
  private static let kept = [instance("own", on: "here"), instance("a", on: "A"), instance("b", on: "b")]

  private func facts(_ checks: [HealthCheck]? = [check("c", on: "here", of: "own")], members: [String: Bool] = [:])
    -> FirstHand
  {
    var facts = FirstHand()
    facts.nodeName = "here"
    facts.serviceIDs = checks == nil ? [:] : [.default: ["own"]]
    facts.checks = checks ?? []
    facts.members = members
    return facts
  }

  private func healthy(_ facts: FirstHand) -> [String]? { facts.correct(Self.kept, hasChecks: true)?.healthy }

  @Test func nothingIsCorrectedWhileAllAgrees() { #expect(healthy(facts(members: ["a": true])) == nil) }

  @Test func theAgentsOwnChecksAndDeregistrationsCount() {
    #expect(healthy(facts([check("c", on: "here", .critical, of: "own")])) == ["a", "b"])
    #expect(healthy(facts([check(CheckID.nodeMaintenance, on: "here", .critical)])) == ["a", "b"])
    #expect(healthy(facts(nil)) == ["a", "b"])
  }

  @Test func gossipTakesOutADeadNodeButNeverTheLastInstance() {
    #expect(healthy(facts(members: ["a": false])) == ["own", "b"])
    #expect(healthy(facts(nil, members: ["a": false, "b": false])) == ["a", "b"])
  }

  @Test func centralMaintenanceStays() {
    var kept = Self.kept
    kept[0].checks.append(Row(check(CheckID.centralMaintenance(of: ""), on: "here", .critical)))
    #expect(facts().correct(kept, hasChecks: true) == nil)
  }
}
