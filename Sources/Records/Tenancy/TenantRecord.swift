/// What the records of namespaces and of partitions have in common.
public protocol TenantRecord: Record {
  /// `namespace` or `partition`, as in paths and commands.
  static var kind: String { get }
  init(name: String)
  var name: String { get set }
  var description: String { get set }
  var budget: NamespaceBudget? { get set }
  var usage: NamespaceUsage? { get }
  var deletedAt: Timestamp? { get }
  var scope: Scope { get }
  var createIndex: UInt64 { get }
  var modifyIndex: UInt64 { get }
}

extension TenantRecord {
  private static var descriptionBytesMax: Int { 4096 }

  /// Why the fields common to namespaces and partitions are invalid; nil if they are valid.
  package var commonProblem: String? {
    if name.isEmpty { return "the \(Self.kind) has no name: set Name" }
    if let problem = scope.nameProblem { return problem }
    if description.utf8.count > Self.descriptionBytesMax {
      return "the Description is longer than \(Self.descriptionBytesMax) bytes"
    }
    guard let budget, !budget.isEmptyValue else { return nil }
    if scope.isDefault {
      return
        "the default namespace of the default partition cannot have a quota (Budget), since the agents write there"
    }
    let limits = NamespaceUsage.counts.map { budget.limits[keyPath: $0.path] } + [budget.writesPerSecond]
    return limits.contains { $0 < 0 } ? "a limit in Budget is negative: use 0 for no limit" : nil
  }
}
