package import Model
import ProconsulBaseSubjects
import ProconsulPlantedBugs
package import ProconsulStore

/// What a server remembers of the changes of keys: one log for all keys, and one for each prefix with a rule of its own, so that
/// busy keys elsewhere cannot displace its changes.
///
/// It is part of each version of the state, so it always matches the keys, but it is not replicated: servers may keep
/// different amounts, and no command's effect may depend on it.
package struct KeyHistory: Sendable {
  /// The first one is for all keys.
  package private(set) var logs: [ChangeLog]
  /// Blocked readers from before this index are answered, even without changes. That moves them on before the changes of
  /// other keys push their index out of the history.
  private(set) var bookmark: UInt64 = 0
  private var bytesSinceBookmark = 0
  /// The index of the snapshot that the state was restored from.
  private(set) var snapshotIndex: UInt64 = 0
  /// How often values were purged.
  package private(set) var purges = 0

  init() { logs = [ChangeLog(RetentionRule(), oldestIndex: 0)] }

  /// The history of a state that was read from a snapshot.
  ///
  /// - Parameter logs: what is known of the changes up to the snapshot; may be empty.
  package init(_ logs: [ChangeLog], snapshotIndex: UInt64) {
    self.logs = logs + [ChangeLog(RetentionRule(), oldestIndex: snapshotIndex)]
    self.snapshotIndex = snapshotIndex
  }

  package var rules: [RetentionRule] { logs.map(\.rule) }
  /// In bytes.
  package var size: Int { logs.reduce(0) { $0 + $1.size } }

  /// The log that reaches back furthest for these keys.
  func log(for keys: KeySelection) -> ChangeLog {
    let covering = logs.filter { keys.bytes.starts(with: $0.keys.bytes) }
    return covering.min { $0.oldestIndex < $1.oldestIndex } ?? logs[0]
  }

  func hasChange(of keys: KeySelection) -> Bool {
    var found = false
    for log in logs where !found {
      log.forEachChange(of: keys, after: 0) { _ in
        found = true
        return false
      }
    }
    return found
  }

  /// A prefix with a new rule begins with what was kept of it so far.
  ///
  /// - Parameter rules: the first one is for all keys.
  fileprivate mutating func follow(_ rules: [RetentionRule]) {
    logs = rules.map { log(for: KeySelection($0.prefix, isPrefix: true)).following($0) }
  }

  /// - Returns: whether the bookmark has moved.
  fileprivate mutating func record(_ key: String, at index: UInt64, _ change: () -> KeptChange) -> Bool {
    var row: Row<KeptChange>?
    var smallestLimit = Int.max
    for position in logs.indices where logs[position].admits(key, at: index) {
      let kept = row ?? Row(change())
      row = kept
      logs[position].append(kept)
      smallestLimit = min(smallestLimit, logs[position].rule.sizeLimit)
    }
    bytesSinceBookmark += row?.value.size ?? 0
    return bytesSinceBookmark > smallestLimit / 2 && moveBookmark(to: index)
  }

  private mutating func moveBookmark(to index: UInt64) -> Bool {
    defer { bookmark = max(bookmark, index) }
    bytesSinceBookmark = 0
    return index > bookmark
  }

  /// Whether `expire` would change anything.
  package func hasExpiring(now: Timestamp) -> Bool {
    needsBookmark(now: now) || logs.contains { expiredIndex(of: $0, now: now) > $0.oldestIndex }
  }

  /// - Returns: whether the bookmark has moved.
  fileprivate mutating func expire(now: Timestamp, newest index: UInt64) -> Bool {
    let needsBookmark = needsBookmark(now: now)
    for position in logs.indices { logs[position].drop(through: expiredIndex(of: logs[position], now: now)) }
    return needsBookmark && moveBookmark(to: index)
  }

  /// Never beyond the bookmark, where readers may still be blocked.
  private func expiredIndex(of log: ChangeLog, now: Timestamp) -> UInt64 {
    min(log.lastIndex(olderThan: log.rule.duration, now: now), bookmark)
  }

  private func needsBookmark(now: Timestamp) -> Bool {
    logs.contains { log in
      let halfway = log.lastIndex(olderThan: GoDuration(nanoseconds: log.rule.duration.nanoseconds / 2), now: now)
      return halfway > max(bookmark, log.oldestIndex)
    }
  }

  fileprivate mutating func purge(_ keys: KeySelection, _ emptied: (KeptChange) -> KeptChange) {
    for position in logs.indices { logs[position].replace(keys, by: emptied) }
    purges += 1
  }
}

extension Tables {
  package var keyHistory: KeyHistory {
    _read { yield self[Schemas.keyHistory] }
    _modify { yield &self[Schemas.keyHistory] }
  }

  /// Records the changes of keys from now on.
  ///
  /// - Parameter rules: the first one is for all keys.
  mutating func keepKeyHistory(_ rules: [RetentionRule]) {
    keyHistory.follow(rules)
    keyObserver = { transaction, key, old, new in transaction.recordChange(of: key, from: old, to: new) }
  }
}

extension Schemas {
  fileprivate static let keyHistory = StateKey(initially: KeyHistory())
}

extension WatchPoint {
  static let keyBookmark = part(WatchTopic { old, new, _, _ in old.keyHistory.bookmark != new.keyHistory.bookmark })
}

extension StateSnapshot {
  /// The index at which the keys are as in this version.
  package var keysIndex: UInt64 { max(appliedIndex, tables.keyHistory.snapshotIndex, 1) }
}

extension StateTransaction {
  fileprivate mutating func recordChange(of key: String, from old: Row<KVEntry>?, to new: Row<KVEntry>?) {
    if PlantedBug.skippedChange.isActive, index.isMultiple(of: 7) { return }
    let hasMovedBookmark = tables.keyHistory.record(key, at: index) { [index, time, author] in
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
    if hasMovedBookmark { notifyWatchers(of: .keyBookmark) }
  }

  /// Drops the changes that are older than their rule allows.
  package mutating func expireKeyHistory(now: Timestamp) {
    let newest = snapshot().keysIndex
    if tables.keyHistory.expire(now: now, newest: newest) { notifyWatchers(of: .keyBookmark) }
  }

  /// Removes all values of these keys from the history, except the current ones.
  mutating func purgeHistory(of keys: KeySelection) {
    let rows = tables.kv
    tables.keyHistory.purge(keys) { [time, author] in
      $0.purged(except: rows[exact: $0.change.key], at: time, by: author.accessorID)
    }
  }
}
