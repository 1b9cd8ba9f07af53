import Model
@testable import ProconsulSubjects
import Testing

@Suite struct NamespaceReplicationTests {
  /// `ID`, `ID!` for one that is being deleted, or `ID+` for one with another description. All have the same name.
  private func records(_ text: String) -> [Namespace] {
    guard let id = text.first else { return [] }
    var namespace = Namespace(name: "team")
    (namespace.id, namespace.createIndex) = (String(id), 5)
    if text.hasSuffix("!") { namespace.deletedAt = Timestamp(unixSeconds: 1) }
    if text.hasSuffix("+") { namespace.description = "changed" }
    return [namespace]
  }

  @Test(arguments: [
    ("", "1", "set", true), ("1", "1", "", true), ("1", "1+", "set", true), ("1", "", "delete", true),
    ("1", "1!", "delete", true), ("", "1!", "", true), ("1!", "", "", true), ("1", "2", "delete", false),
    ("1!", "2", "", false),
  ])
  func aNamespaceThatWasMadeAgainWaitsUntilTheOldOneIsGone(
    local: String, primary: String, operation: String, isComplete: Bool
  ) {
    let plan = NamespaceReplicator.plan(
      local: records(local), primary: records(primary), now: Timestamp(unixSeconds: 2))
    #expect(plan.commands.map(\.operation.rawValue).joined() == operation && plan.isComplete == isComplete)
  }
}
