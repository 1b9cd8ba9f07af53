package import Model
package import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// The changes below a prefix after an index, oldest first. A page never ends within a transaction.
package struct KVListChanges: KeyPageQuery {
  package static let method = "KVS.ListChanges"

  /// A page ends after so many changes that the reader may not see, which bounds the work.
  private static let hiddenMax = 1000

  package var prefix = ""
  /// Nil for all that are kept.
  package var after: UInt64?
  package var count = KeyPage.defaultCount
  /// The identity of the history that `after` refers to; "" if the reader does not say.
  package var historyID = ""
  private var isFromAnotherCluster = false

  package init() {}

  package init(prefix: String, after: UInt64?, count: Int = KeyPage.defaultCount) {
    self.prefix = prefix
    self.after = after
    self.count = count
  }

  package var keys: KeySelection { KeySelection(prefix, isPrefix: true) }

  package var claimedIndex: UInt64? { after }

  /// A reader that may see no key below the prefix is refused, since it would wait for ever.
  package func permission(_ reader: Reader) -> Permission? {
    if let listing = keys.permission(listsByPolicy: reader.listsKeysByPolicy) { return listing }
    return reader.allowsReadingKeys(under: prefix) == false ? .keyRead(prefix) : nil
  }

  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.isFromAnotherCluster = after.map(server.isBeyondLog) ?? false
    return query
  }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage> {
    let keys = keys
    let history = state.tables.keyHistory
    let log = history.log(for: keys)
    let after = after ?? log.oldestIndex
    if after < log.oldestIndex { return .immediate(.ready(KeyPage(.tooOld(after, log)))) }
    if isFromAnotherCluster, after > state.keysIndex {
      let text = "index \(after) is not from this cluster, whose newest is \(state.keysIndex)"
      return .immediate(.ready(KeyPage(HistoryRefusal(.gone, text, oldestIndex: log.oldestIndex))))
    }
    var page = KeyPage(of: log, in: state)
    // A server that is behind the reader may not have seen its history begin.
    if after <= state.keysIndex, page.isOfAnotherHistory(than: historyID) {
      return .immediate(.ready(KeyPage(.otherHistory(historyID, oldestIndex: log.oldestIndex))))
    }
    var room = PageRoom(count: count)
    var hidden = 0
    var last: UInt64 = 0
    log.forEachChange(of: keys, after: after) { row in
      let change = row.value.change
      let isVisible = page.admits(change, for: reader)
      let beginsTransaction = change.index != last
      let isOverLimit = isVisible ? room.isFull : hidden >= Self.hiddenMax
      page.hasMore = beginsTransaction && isOverLimit
      if page.hasMore { return false }
      last = change.index
      guard isVisible else {
        hidden += 1
        return true
      }
      room.take(change.entry)
      page.changes.append(change)
      return true
    }
    // This server may be behind the one that the reader asked before.
    page.index = page.hasMore ? last : max(state.keysIndex, after)
    // A blocked reader must not be woken by changes that it may not see: that would reveal them.
    let newestShown = page.hasMore ? last : page.changes.last?.index ?? 0
    return QueryResult(
      index: max(newestShown, history.bookmark), value: .ready(page), watch: [keys.watch, .keyBookmark])
  }

  package static let arguments = describe("KeyChangesRequest") {
    $0.field("Prefix", \.query.prefix)
    $0.field("After", \.query.after)
    $0.field("History", \.query.historyID)
    $0.field("Count", \.query.count)
  }
}

/// The versions of a key, or the changes below a prefix, newest first. A page never ends within a transaction.
package struct KVListVersions: KeyPageQuery {
  package static let method = "KVS.ListVersions"

  package var key = ""
  package var isPrefix = false
  /// Only those with a lower index.
  package var before = UInt64.max
  package var count = KeyPage.defaultCount

  package init() {}

  package init(_ keys: KeySelection, before: UInt64 = .max, count: Int = KeyPage.defaultCount) {
    key = keys.name
    isPrefix = keys.isPrefix
    self.before = before
    self.count = count
  }

  package var keys: KeySelection { KeySelection(key, isPrefix: isPrefix) }
  package var needsRefining: Bool { true }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage> {
    let index = isPrefix ? state.kvEntries(prefix: key).index : state.kvEntry(key).index
    return QueryResult(index: index, value: .deferred { versions(in: state, for: reader, index) }, watch: [keys.watch])
  }

  private func versions(in state: StateSnapshot, for reader: Reader?, _ index: UInt64) -> KeyPage {
    let keys = keys
    let log = state.tables.keyHistory.log(for: keys)
    var page = KeyPage(of: log, in: state)
    page.index = max(index, state.restoredAt)
    var room = PageRoom(count: count)
    log.forEachChange(of: keys, before: before) { row in
      let change = row.value.change
      guard page.admits(change, for: reader) else { return true }
      page.hasMore = room.isFull && change.index != page.changes.last?.index
      if page.hasMore { return false }
      room.take(change.entry)
      page.changes.append(change)
      return true
    }
    guard !isPrefix, !page.hasMore, let first = state.version(of: keys, at: log.oldestIndex, log), first.index < before
    else { return page }
    if room.isFull { page.hasMore = true } else { page.changes.append(first) }
    return page
  }

  package static let arguments = describe("KeyVersionsRequest") {
    $0.field("Key", \.query.key)
    $0.field("Recurse", \.query.isPrefix)
    $0.field("Before", \.query.before)
    $0.field("Count", \.query.count)
  }
}

extension KeyPage {
  /// Whether the reader may see the change.
  fileprivate mutating func admits(_ change: KeyChange, for reader: Reader?) -> Bool {
    guard let reader, !reader.allows(.keyRead(change.key)) else { return true }
    isFiltered = !reader.isAnonymous
    return false
  }
}
