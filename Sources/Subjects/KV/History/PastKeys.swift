import Model
import ProconsulStore

/// Some keys as they were at an earlier index: the current ones, with the later changes undone.
struct PastKeys {
  /// Only the selected keys are those of the index.
  private(set) var rows: RadixTree<Row<KVEntry>>
  /// The selected keys that have changed since, each by one of its changes.
  private(set) var changed = RadixTree<Row<KeptChange>>()
  let log: ChangeLog
  private let index: UInt64

  init(_ keys: KeySelection, at index: UInt64, in state: StateSnapshot) throws(HistoryRefusal) {
    log = state.tables.keyHistory.log(for: keys)
    rows = state.tables.kv.rows
    self.index = index
    guard index <= state.keysIndex else {
      throw HistoryRefusal(
        .conflict, "index \(index) is newer than this server's keys, which are at \(state.keysIndex)")
    }
    // A version of one key is known to have held since its own index, however long ago that was.
    if index < log.oldestIndex, keys.isPrefix || (state.version(of: keys, at: index, log)?.index ?? .max) > index {
      throw .tooOld(index, log)
    }
    // No node of the state has this owner, so the state stays as it is.
    let owner = TransactionID.next()
    log.forEachChange(of: keys, after: index) { row in
      let key = Key.exact(row.value.change.key)
      guard changed.value(key) == nil else { return true }
      changed.insert(key, row, owner: owner)
      if let old = row.value.previous { rows.insert(key, old, owner: owner) } else { rows.remove(key, owner: owner) }
      return keys.isPrefix
    }
  }

  /// - Throws: if the value that the key had is no longer known.
  func requireValue(of key: String) throws(HistoryRefusal) {
    if changed.value(.exact(key))?.value.isPreviousPurged == true { throw .purged(key, at: index, log) }
  }
}

extension StateSnapshot {
  /// One key before the first of its kept changes after an index; nil if it did not exist.
  func version(of key: KeySelection, at index: UInt64, _ log: ChangeLog) -> KeyChange? {
    var version = tables.kv[key.bytes].map { KeyChange(version: $0, isPurged: false) }
    log.forEachChange(of: key, after: index) { row in
      version = row.value.previous.map { KeyChange(version: $0, isPurged: row.value.isPreviousPurged) }
      return false
    }
    return version
  }
}
