import Model
import ProconsulBaseSubjects
import ProconsulStore

/// Some keys as they were at an earlier index: the current ones, with the later changes undone.
struct PastKeys {
  /// A copy of the whole table. The selected keys are as they were at the index; all others are current, and must not be read.
  private(set) var rows: RadixTree<Row<KVEntry>>
  /// For each selected key that has changed since the index, its first change after it.
  private(set) var changed = RadixTree<Row<KeptChange>>()
  let log: ChangeLog<KeptChange>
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
      guard !keys.isPrefix, state.knowsVersion(of: keys, at: index, log) else { throw .tooOld(index, log) }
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
  /// Whether a key's value is known at an index that is older than the history. It is known if the oldest known version
  /// was written at or before that index, unless a restore reintroduced that version.
  fileprivate func knowsVersion(of key: KeySelection, at index: UInt64, _ log: ChangeLog<KeptChange>) -> Bool {
    guard let writtenAt = version(of: key, at: index, log)?.index else { return false }
    return writtenAt == index || (writtenAt < index && hasNoRestore(since: index))
  }

  /// One key before the first of its kept changes after an index; nil if it did not exist.
  func version(of key: KeySelection, at index: UInt64, _ log: ChangeLog<KeptChange>) -> KeyChange? {
    var version = tables.kv[key.bytes].map { KeyChange(version: $0, isPurged: false) }
    log.forEachChange(of: key, after: index) { row in
      version = row.value.previous.map { KeyChange(version: $0, isPurged: row.value.isPreviousPurged) }
      return false
    }
    return version
  }
}

extension HistoryRefusal {
  fileprivate static func purged(_ key: String, at index: UInt64, _ log: ChangeLog<KeptChange>, isOneOfMany: Bool)
    -> Self
  {
    let text = "the value that \(key.goQuoted) had at index \(index) was purged"
    return Self(
      .gone, text + (isOneOfMany ? "; add skip-purged to leave such keys out" : ""), oldestIndex: log.oldestIndex)
  }
}
