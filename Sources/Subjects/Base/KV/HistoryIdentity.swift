import Model
import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore

/// Gives the sequence of states an identity, so that a reader or a restore can tell it from another with the same indexes. The leader logs it in
/// a new cluster and after each restore.
struct HistoryBeginning: Record, RecordCommand {
  /// Servers that skip it show no identity, and check none.
  static let commandType = CommandType(62, feature: nil, isIgnorable: true)

  private var id: UInt64 = 0

  static func missing(in state: StateSnapshot) -> [Command] {
    guard state.historyID.isEmpty else { return [] }
    var beginning = HistoryBeginning()
    // Twelve hexadecimal digits.
    beginning.id = .random(in: 1 << 44..<1 << 48)
    return [Command(beginning)]
  }

  /// In the table of indexes, whose rows every release and Consul keep without knowing them.
  func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.setIndex(IndexName.historyID, id)
    transaction.setIndex(IndexName.historyBeginning, transaction.index)
    return .done
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.operatorWrite)] }

  static let schema = Schema<HistoryBeginning>("KeyHistoryBeginning") { $0.field("ID", \.id) }
}

extension IndexName {
  fileprivate static let historyID = "kv-history-id"
  fileprivate static let historyBeginning = "kv-history-beginning"
}

extension Tables {
  fileprivate var historyID: String {
    guard sharedIndex(of: IndexName.historyBeginning) > sharedIndex(of: IndexName.restore) else { return "" }
    return String(sharedIndex(of: IndexName.historyID), radix: 16)
  }
}

extension StateSnapshot {
  /// "" until the leader has logged one.
  package var historyID: String { tables.historyID }

  /// The index at which the leader logged `historyID`.
  var historyBeginning: UInt64 { tables.sharedIndex(of: IndexName.historyBeginning) }

  /// Whether the keys are known to have come from those at an index by changes alone. A leader that runs Consul does not tell of
  /// its restores.
  package func hasNoRestore(since index: UInt64) -> Bool {
    index >= restoredAt && tables.sharedIndex(of: IndexName.consulTerm) == 0
  }
}
