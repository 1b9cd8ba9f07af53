import Model
import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore

/// Gives the sequence of states an identity, so that a reader or a restore can distinguish it from another sequence
/// with the same indexes. The leader logs this command in a new cluster and after each restore.
struct HistoryBeginning: Record, RecordCommand {
  /// Servers that skip this command neither report nor check an identity.
  static let commandType = CommandType(62, feature: nil, isIgnorable: true)

  private var id: UInt64 = 0

  static func missing(in state: StateSnapshot) -> [Command] {
    guard state.historyID.isEmpty else { return [] }
    var beginning = HistoryBeginning()
    // Twelve hexadecimal digits.
    beginning.id = .random(in: 1 << 44..<1 << 48)
    return [Command(beginning)]
  }

  /// Stores the identity in the table of indexes, where every release and Consul preserve rows that they do not know.
  func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.setIndex(IndexName.historyID, id)
    transaction.setIndex(IndexName.historyBeginning, transaction.index)
    return .done
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.operatorWrite)] }

  static let schema = Schema<HistoryBeginning>("KeyHistoryBeginning") { $0.field("ID", \.id) }
}

extension IndexName {
  fileprivate static let historyBeginning = "kv-history-beginning"
}

extension Tables {
  fileprivate var historyID: String {
    guard sharedIndex(of: IndexName.historyBeginning) > sharedIndex(of: IndexName.restore) else { return "" }
    return String(sharedIndex(of: IndexName.historyID), radix: 16)
  }
}

extension StateSnapshot {
  /// The identity of the history; "" until the leader has logged one.
  package var historyID: String { tables.historyID }

  /// The index at which the leader logged `historyID`.
  var historyBeginning: UInt64 { tables.sharedIndex(of: IndexName.historyBeginning) }

  /// Whether the current keys are known to derive from the keys at `index` without a restore. A leader that runs Consul
  /// does not record its restores.
  package func hasNoRestore(since index: UInt64) -> Bool {
    index >= restoredAt && tables.sharedIndex(of: IndexName.consulTerm) == 0
  }
}
