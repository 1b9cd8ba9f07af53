package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// The changes of keys: one log for all keys, and one for each prefix with a rule of its own.
package typealias KeyHistory = History<KeptChange>

extension KeptChange: LoggedChange {
  package var index: UInt64 { change.index }
  package var key: String { change.key }
  package var time: Timestamp { change.time }
  package var shownSize: Int { change.entry?.value.value.count ?? 0 }

  package static var hasKeysOfUsers: Bool { true }
  package static let history = StateKey(initially: KeyHistory())
  package static let bookmarkWatch = KeyHistory.bookmarkWatch()
  package static let frameSchema = HistoryFrame<Self>.describe()

  package static func rules(in settings: Components) -> [RetentionRule] {
    (settings[HistorySettings.self] ?? HistorySettings()).rules
  }

  package static func observeChanges(in tables: inout Tables) {
    tables.keyObserver = { transaction, key, old, new in transaction.recordChange(of: key, from: old, to: new) }
  }
}

extension Tables {
  package var keyHistory: KeyHistory {
    _read { yield self[KeptChange.history] }
    _modify { yield &self[KeptChange.history] }
  }
}

extension StateSnapshot {
  /// The index at which the keys are as in this version.
  package var keysIndex: UInt64 { tables.keyHistory.newestIndex(in: self) }
}

extension StateTransaction {
  fileprivate mutating func recordChange(of key: String, from old: Row<KVEntry>?, to new: Row<KVEntry>?) {
    record(key) { [index, time, author] in
      var kept = KeptChange()
      kept.change.index = index
      kept.change.key = key
      kept.change.entry = new
      kept.change.time = time
      kept.change.accessorID = author.accessorID
      kept.change.cause = author.cause
      kept.previous = old
      return kept
    }
  }

  /// Removes all values of these keys from the history, except the current ones.
  mutating func purgeHistory(of keys: KeySelection) {
    let rows = tables.kv
    tables.keyHistory.purge(keys) { [time, author] in
      $0.purged(except: rows[exact: $0.change.key], at: time, by: author.accessorID)
    }
    tables[shared: KeptChange.history].lastPurge = index
  }
}
