package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulPlantedBugs
package import ProconsulStore

/// A change that a `History` keeps. The conforming type defines where its history is stored, and how the history learns
/// of changes.
package protocol LoggedChange: Record {
  /// Of the command. All changes of a transaction share it.
  var index: UInt64 { get }
  /// The key by which retention rules and readers select changes.
  var key: String { get }
  var time: Timestamp { get }
  /// The memory that the change uses, in bytes.
  var size: Int { get }
  /// How much the change counts against the size of a page, in bytes.
  var shownSize: Int { get }

  /// Whether `key` separates the writes of different applications, so that a busy application's changes can be dropped
  /// first.
  static var hasKeysOfUsers: Bool { get }
  static var history: StateKey<History<Self>> { get }
  /// `History.bookmarkWatch()`, created once.
  static var bookmarkWatch: WatchPoint { get }
  /// `HistoryFrame.describe()`, created once.
  static var frameSchema: Schema<HistoryFrame<Self>> { get }
  /// The first one is for all keys.
  static func rules(in settings: Components) -> [RetentionRule]
  /// Makes transactions on these tables call `record` for each change.
  static func observeChanges(in tables: inout Tables)
}

/// A server's record of one type of change. It has one log for all keys, and one log for each key prefix with its own
/// retention rule, so that frequent changes elsewhere cannot displace that prefix's changes.
///
/// The history is part of each version of the state, so it always matches the tables. It is not replicated: servers may
/// keep different amounts, and no command's effect may depend on it.
package struct History<Change: LoggedChange>: Sendable {
  /// The first one is for all keys.
  package private(set) var logs: [ChangeLog<Change>]
  /// Blocked readers from before this index are answered, even without changes. That moves them on before the changes of
  /// other keys push their index out of the history.
  private(set) var bookmark: UInt64 = 0
  private var bytesSinceBookmark = 0
  /// The index of the snapshot that the state was restored from.
  private(set) var snapshotIndex: UInt64 = 0
  /// The index at which values were last purged. In the default namespace, it covers the purges in all namespaces.
  var lastPurge: UInt64 = 0

  init() { logs = [ChangeLog(RetentionRule(), oldestIndex: 0)] }

  /// The history of a state that was read from a snapshot.
  ///
  /// - Parameter logs: what is known of the changes up to the snapshot; may be empty.
  package init(_ logs: [ChangeLog<Change>], snapshotIndex: UInt64) {
    self.logs = logs + [ChangeLog(RetentionRule(), oldestIndex: snapshotIndex)]
    self.snapshotIndex = snapshotIndex
  }

  package var rules: [RetentionRule] { logs.map(\.rule) }
  /// In bytes.
  package var size: Int { logs.reduce(0) { $0 + $1.size } }

  /// The log index that the recorded objects in `state` correspond to.
  func newestIndex(in state: StateSnapshot) -> UInt64 { max(state.appliedIndex, snapshotIndex, 1) }

  /// Fires when the bookmark moves.
  static func bookmarkWatch() -> WatchPoint {
    .part(WatchTopic { old, new, _, _ in old[Change.history].bookmark != new[Change.history].bookmark })
  }

  /// The changes of these keys, as far back as they are kept without a gap.
  func log(for keys: KeySelection) -> ChangeLog<Change> { longestLog(for: keys).complete(for: keys) }

  /// The log that reaches back furthest for these keys. Its older part may have gaps.
  func longestLog(for keys: KeySelection) -> ChangeLog<Change> {
    let covering = logs.filter { keys.bytes.starts(with: $0.keys.bytes) }
    return covering.min { $0.oldestIndex(of: keys) < $1.oldestIndex(of: keys) } ?? logs[0]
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
    logs = rules.map { rule in
      let keys = KeySelection(rule.prefix, isPrefix: true)
      // For the keys outside its gaps, a log may reach back further than the longest one.
      let thinned = logs.first { $0.keys.bytes == keys.bytes && !$0.gaps.isEmpty }
      return (thinned ?? longestLog(for: keys)).following(rule)
    }
  }

  /// - Returns: whether the bookmark has moved.
  fileprivate mutating func record(_ key: String, at index: UInt64, _ change: () -> Change) -> Bool {
    var row: Row<Change>?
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

  /// Drops the oldest changes until each log fits its limit, in bytes.
  ///
  /// - Returns: whether the bookmark has moved.
  fileprivate mutating func shrink(to limits: [Int], newest index: UInt64) -> Bool {
    guard exceeds(limits) else { return false }
    for (position, limit) in zip(logs.indices, limits) { logs[position].shrink(to: limit) }
    return moveBookmark(to: index)
  }

  func exceeds(_ limits: [Int]) -> Bool { zip(logs, limits).contains { $0.size > $1 } }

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
  private func expiredIndex(of log: ChangeLog<Change>, now: Timestamp) -> UInt64 {
    min(log.lastIndex(olderThan: log.rule.duration, now: now), bookmark)
  }

  private func needsBookmark(now: Timestamp) -> Bool {
    logs.contains { log in
      let halfway = log.lastIndex(olderThan: GoDuration(nanoseconds: log.rule.duration.nanoseconds / 2), now: now)
      return halfway > max(bookmark, log.oldestIndex)
    }
  }

  mutating func purge(_ keys: KeySelection, _ emptied: (Change) -> Change) {
    for position in logs.indices { logs[position].replace(keys, by: emptied) }
  }
}

extension Tables {
  /// Records changes from now on.
  ///
  /// - Parameter rules: the retention rules; the first rule applies to all keys.
  mutating func keepHistory<Change: LoggedChange>(of type: Change.Type, _ rules: [RetentionRule]) {
    changeEachNamespace { $0[Change.history].follow(rules) }
    prepareNewNamespaces(for: type) { tables, index in
      tables[Change.history] = History([], snapshotIndex: index)
      tables[Change.history].follow(rules)
    }
    Change.observeChanges(in: &self)
  }
}

extension StateTransaction {
  /// - Parameter change: called only if a log keeps changes with this key.
  mutating func record<Change: LoggedChange>(_ key: String, _ change: () -> Change) {
    if PlantedBug.skippedChange.isActive, index.isMultiple(of: 7) { return }
    if tables[Change.history].record(key, at: index, change) { notifyWatchers(of: Change.bookmarkWatch) }
  }

  /// Drops the changes that are older than their rule allows, and the oldest changes of each log that exceeds its entry
  /// in `sizeLimits`.
  mutating func expireHistory<Change: LoggedChange>(of type: Change.Type, now: Timestamp, sizeLimits: [Int] = []) {
    let state = snapshot()
    let newest = state.tables[Change.history].newestIndex(in: state)
    let hasShrunk = tables[Change.history].shrink(to: sizeLimits, newest: newest)
    if tables[Change.history].expire(now: now, newest: newest) || hasShrunk { notifyWatchers(of: Change.bookmarkWatch) }
  }
}
