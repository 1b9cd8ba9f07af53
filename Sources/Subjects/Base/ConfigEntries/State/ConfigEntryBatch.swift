package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulMeshRules
package import ProconsulStore

/// Atomically writes and deletes config entries in any namespaces. The rules between entries apply only to the final
/// state.
///
/// Its result is the log index, `false` if an entry is not as expected, or a list of `RuleViolation`.
package struct ConfigEntryBatch: Record, RecordCommand {
  package static let feature = LogFeature(
    name: "an atomic change of config entries", consul: nil)
  package static let commandType = CommandType(55, feature: feature)
  package static let operationsMax = 20_000

  package struct Operation: Record {
    /// The namespace whose table holds the entry.
    fileprivate var scope = Scope.default
    fileprivate var request = ConfigEntryRequest()
    /// Compared instead of the index for an entry with a status, because that entry's index changes whenever the leader
    /// writes the status.
    private var expectedHash: UInt64?

    package init() {}

    /// An unconditional write or deletion.
    init(_ request: ConfigEntryRequest, in scope: Scope) {
      self.scope = scope
      self.request = request
    }

    /// A change that succeeds only while the stored entry is `old`. Nil stands for an entry that does not exist.
    package init(_ id: ConfigEntryID, from old: ConfigEntry?, to new: ConfigEntry?) {
      scope = id.home
      request =
        new.map { ConfigEntryApply($0, expectedIndex: old?.modifyIndex ?? 0).request }
        ?? ConfigEntryDelete(id.kind, id.key, expectedIndex: old?.modifyIndex ?? 0).request
      if let old, old.record is any StatusRecord { expectedHash = old.contentHash }
    }

    package var id: ConfigEntryID { ConfigEntryID(request.entry.kind, request.entry.name, in: scope) }
    fileprivate var op: ConfigEntryOp? { ConfigEntryOp(rawValue: request.op) }
    fileprivate var isDeletion: Bool { op == .delete || op == .deleteIfUnchanged }

    fileprivate func expects(_ stored: ConfigEntry?) -> Bool {
      if op == .upsert || op == .delete { return true }
      if let expectedHash { return stored?.contentHash == expectedHash }
      return (stored?.modifyIndex ?? 0) == request.entry.modifyIndex
    }

    package static let schema = Schema<Operation>("ConfigEntryOperation") {
      $0.scope(\.scope)
      $0.field("Request", \.request)
      $0.field("ExpectedHash", \.expectedHash, .omitEmptyOnWire)
    }
  }

  private struct Violations: Error { let all: [RuleViolation] }

  private var datacenter = ""
  private var token = ""
  /// This command's mark in a state without a format number, see `FirstRelease`.
  private var hasCurrentRules = false
  /// The operations, each on a different entry.
  private(set) var operations: [Operation] = []

  package init() {}

  package init(
    _ operations: [Operation], datacenter: String, author: CommandAuthor
  ) {
    hasCurrentRules = true
    self.operations = operations
    self.datacenter = datacenter
    token = author.logged
  }

  /// Each operation names its namespace, so the command has none.
  package var command: Command { Command(self).in(.default) }

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    if hasCurrentRules { transaction.beginCommand(index: transaction.index, origin: .current) }
    transaction.attribute(to: token)
    let before = transaction.tables
    var steps: [(position: Int, change: ConfigEntryChange, old: ConfigEntry?)] = []
    for (position, operation) in operations.enumerated() {
      let entry = operation.request.entry
      let old = before.in(operation.scope).configEntry(entry.kind, entry.record.key)
      guard operation.expects(old) else { return .bool(false) }
      if operation.isDeletion {
        if let old { steps.append((position, .delete(old.kind, name: old.name, in: old.scope), old)) }
      } else if let new = transaction.within(operation.scope, { $0.stamped(entry) }) {
        steps.append((position, .put(new), old))
      }
    }
    do throws(Violations) {
      try transaction.attempt { (transaction) throws(Violations) in
        // Writes come first, so that a service keeps its virtual IP when one of its entries replaces another.
        for case (let position, .put(let entry), _) in steps {
          transaction.within(operations[position].scope) { $0.write(entry, among: steps.count) }
        }
        for case (let position, .delete, let old?) in steps {
          transaction.within(operations[position].scope) { $0.erase(old, named: old.record.key, among: steps.count) }
        }
        // A secondary datacenter replicates each namespace separately, so two namespaces must not wait for each other.
        var violations = EntryGraph.violations(
          of: steps.map(\.change), from: before, to: transaction.tables, datacenter: datacenter,
          includesOtherNamespaces: !isReplicated)
        for place in violations.indices { violations[place].position = steps[violations[place].position].position }
        if !violations.isEmpty { throw Violations(all: violations) }
      }
    } catch {
      return .value(error.all)
    }
    return .number(transaction.index)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    operations.flatMap { operation in
      operation.request.requiredPermissions(in: state.in(operation.scope)).map {
        RequiredPermission($0.permission, in: $0.scope ?? operation.scope)
      }
    }
  }

  package var requiredFeatures: [LogFeature] {
    Array(Set(operations.flatMap(\.request.requiredFeatures))).sorted { $0.name < $1.name } + [Self.feature]
  }

  package var replicatedFeatures: [LogFeature] {
    operations.filter(\.scope.isDefaultPartition).flatMap(\.request.replicatedFeatures)
  }

  package var otherScopes: [Scope] { Set(operations.map(\.scope)).subtracting([.default]).sorted() }
  package var isReplicated: Bool { token == CommandAuthor(.replication).logged }

  package var exceededLimit: String? {
    operations.count > Self.operationsMax ? "one change can have at most \(Self.operationsMax) config entries" : nil
  }

  /// An undo must get through even while a flood of ordinary writes uses up a namespace's write rate.
  package func rateClass(in state: StateSnapshot) -> RateClass {
    CommandAuthor(logged: token)?.cause == ChangeCause.rollback.rawValue ? .permissions : .ordinary
  }

  package static let schema = Schema<ConfigEntryBatch>("ConfigEntryBatch") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Token", \.token)
    $0.field("Operations", \.operations)
    $0.field("CurrentRules", \.hasCurrentRules, .omitEmptyOnWire)
  }
}
