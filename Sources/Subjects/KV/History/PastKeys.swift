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
  private let isPrefix: Bool

  init(_ keys: KeySelection, at index: UInt64, in state: StateSnapshot) throws(HistoryRefusal) {
    log = state.tables.keyHistory.log(for: keys)
    rows = state.tables.kv.rows
    self.index = index
    isPrefix = keys.isPrefix
    guard index <= state.keysIndex else {
      throw HistoryRefusal(
        .conflict, "index \(index) is newer than this server's keys, which are at \(state.keysIndex)")
    }
    if index < log.oldestIndex {
      // A version of one key has held since its own index, however long ago that was, unless a restore has brought it back.
      guard !keys.isPrefix, let since = state.version(of: keys, at: index, log)?.index,
        since == index || (since < index && state.hasNoRestore(since: index))
      else { throw .tooOld(index, log) }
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

  func isPurged(_ key: String) -> Bool { changed.value(.exact(key))?.value.isPreviousPurged == true }

  /// - Throws: if the value that the key had is no longer known.
  func requireValue(of key: String) throws(HistoryRefusal) {
    if isPurged(key) { throw .purged(key, at: index, log, isOneOfMany: isPrefix) }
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
