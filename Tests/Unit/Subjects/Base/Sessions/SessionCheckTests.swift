import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Checks of type `session`.
@Suite struct SessionCheckTests {
  private let catalog = Catalog()

  private func following(_ session: String, id: String = "c") -> HealthCheck {
    var check = check(id, .critical)
    check.type = HealthCheck.sessionType
    check.definition.value.sessionName = session
    return check
  }

  private func status(_ id: String = "c", node: String = "n") -> String? {
    catalog.state.tables.checks[NodeKey(node).bytes(of: id)]?.value.status
  }

  @Test func theCheckPassesWhileItsSessionLives() {
    catalog.register("n", checks: [following("agent")])
    #expect(catalog.session("s", name: "agent", checks: ["c"]) == .text("s"))
    #expect(status() == "passing")
    #expect(catalog.kv(.lock, "leader", session: "s") == .bool(true))
    catalog.endSession("s")
    #expect(status() == "critical")
  }

  @Test func otherNamesNodesAndTypesAreNotAffected() {
    var plain = following("agent", id: "plain")
    plain.type = "ttl"
    catalog.register("n", checks: [following("Agent"), plain])
    catalog.register("m", checks: [following("agent")])
    #expect(catalog.session("s", name: "agent") == .text("s"))
    #expect([status(), status("plain"), status(node: "m")] == ["critical", "critical", "critical"])
    #expect(
      catalog.session("t", name: "agent", checks: ["plain"])
        == .failed("check 'plain' is critical: wait until it recovers, or omit it from the session"))
  }

  @Test func aSessionThatAnotherCheckEndsMakesItsOwnCritical() {
    catalog.register("n", checks: [following("agent"), check("disk")])
    catalog.session("s", name: "agent", checks: ["disk"])
    catalog.register("n", checks: [check("disk", .critical)])
    #expect(status() == "critical")
  }

  @Test func aLongChainOfSessionsEndsAsAWhole() {
    let length = 1000
    catalog.register("n", checks: (0..<length).map { following("s\($0)", id: "c\($0)") })
    for place in 0..<length { catalog.session("s\(place)", name: "s\(place)", checks: ["c\(max(place - 1, 0))"]) }
    #expect(catalog.state.sessions().value.count == length)
    catalog.endSession("s0")
    #expect(catalog.state.sessions().value.isEmpty)
    #expect(status("c\(length - 1)") == "critical")
  }

  @Test func aRemovedNodeLeavesNoCheckBehind() {
    catalog.register("n", checks: [following("agent", id: "a"), following("agent", id: "b")])
    catalog.session("s", name: "agent", checks: ["a"])
    catalog.deregister("n")
    #expect(catalog.state.tables.checks.count == 0)
  }

  @Test func theFirstReleaseRefusedTheSession() {
    catalog.origin = .firstRelease
    catalog.register("n", checks: [following("agent")])
    #expect(
      catalog.session("s", name: "agent", checks: ["c"])
        == .failed("check 'c' is critical: wait until it recovers, or omit it from the session"))
    #expect(catalog.session("t", name: "agent") == .text("t"))
    #expect(status() == "critical")
  }
}
