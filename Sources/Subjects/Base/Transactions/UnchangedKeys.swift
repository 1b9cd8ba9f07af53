package import Model
package import ProconsulKernel
package import ProconsulStore

/// The operation by which a rollback fails if one of its keys was written, created or deleted after it was planned (wire/raft.md,
/// "The condition of a rollback"). Clients cannot send it.
package enum UnchangedKeys {
  private static let ofKey = "check-key-unchanged"
  private static let ofPrefix = "check-tree-unchanged"

  package static func operation(_ keys: KeySelection, in state: StateSnapshot) -> TxnOp {
    var check = TxnKVOp()
    check.verb = keys.isPrefix ? ofPrefix : ofKey
    check.dirEnt.key = keys.name
    (check.dirEnt.modifyIndex, check.dirEnt.flags) = summary(of: keys, state.tables)
    var operation = TxnOp()
    operation.kv = check
    return operation
  }

  /// The keys that the condition covers; nil if the operation has a different verb.
  static func keys(of operation: TxnKVOp) -> KeySelection? {
    guard operation.verb == ofKey || operation.verb == ofPrefix else { return nil }
    return KeySelection(operation.dirEnt.key, isPrefix: operation.verb == ofPrefix)
  }

  static func holds(_ operation: TxnKVOp, for keys: KeySelection, _ tables: Tables) -> Bool {
    summary(of: keys, tables) == (operation.dirEnt.modifyIndex, operation.dirEnt.flags)
  }

  /// The highest index and the number of the keys. Every write raises the highest index, and if there was no write,
  /// every deletion lowers the count.
  private static func summary(of keys: KeySelection, _ tables: Tables) -> (newest: UInt64, count: UInt64) {
    guard keys.isPrefix else { return tables.kv[keys.bytes].map { ($0.value.modifyIndex, 1) } ?? (0, 0) }
    return tables.kv.rows.values(prefix: keys.bytes).reduce((0, 0)) { (max($0.0, $1.value.modifyIndex), $0.1 + 1) }
  }
}

extension LogFeature {
  package static let unchangedKeys = LogFeature(
    name: "a rollback with a condition", consul: nil)
}
