import Model
@testable import ProconsulSubjects
import Testing

@Suite struct NamespaceReplicationTests {
  /// `ID`, `ID!` for one that is being deleted, `ID+` for one with another description, `ID?` for an orphan, or `ID<` for one
  /// that a restore has brought. All have the same name.
  private func records(_ text: String) -> [Namespace] {
    guard let id = text.first else { return [] }
    var namespace = Namespace(name: "team")
    (namespace.id, namespace.createIndex) = (String(id), 5)
    if text.hasSuffix("!") { namespace.deletedAt = Timestamp(unixSeconds: 1) }
    if text.hasSuffix("+") { namespace.description = "changed" }
    namespace.isOrphaned = text.hasSuffix("?")
    namespace.modifyIndex = text.hasSuffix("<") ? 5 : 7
    return [namespace]
  }

  @Test(arguments: [
    ("", "1", "set", true), ("1", "1", "", true), ("1", "1+", "set", true), ("1", "1!", "delete", true),
    ("", "1!", "", true),
    ("1!", "", "", true), ("1!", "2", "", false), ("9", "", "delete", true), ("9", "2", "delete", false),
    // The primary was restored.
    ("1", "", "orphan", true), ("1", "2", "adopt", true), ("1?", "", "", true), ("1?", "1", "adopt", true),
    // The secondary was restored.
    ("9<", "", "orphan", true), ("9<", "2", "adopt", true), ("9?", "", "", true), ("9?", "2", "adopt", true),
    ("1<", "1", "adopt", true),
  ])
  func aNamespaceIsDeletedOnlyIfThePrimarySaysThatItWas(
    local: String, primary: String, operation: String, isComplete: Bool
  ) {
    let plan = NamespaceReplicationPlan(
      local: records(local), restoredAt: 6, primary: records(primary), deleted: ["9"], now: Timestamp(unixSeconds: 2))
    #expect(plan.commands.map { $0.namespace.isOrphaned ? "orphan" : $0.operation.rawValue }.joined() == operation)
    #expect(plan.isComplete == isComplete)
  }
}
