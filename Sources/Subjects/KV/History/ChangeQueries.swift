import Model
import ProconsulKernel
import ProconsulStore

/// The changes below a prefix after an index, oldest first. A page never ends within a transaction.
package struct KVListChanges: KeyPageQuery {
  package static let method = "KVS.ListChanges"

  package var prefix = ""
  /// Nil for all that are kept.
  package var after: UInt64?
  package var count = KeyPage.usualCount
  private var isFromAnotherCluster = false

  package init() {}

  package init(prefix: String, after: UInt64?, count: Int = KeyPage.usualCount) {
    self.prefix = prefix
    self.after = after
    self.count = count
  }

  package var keys: KeySelection { KeySelection(prefix, isPrefix: true) }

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
    var page = KeyPage()
    page.oldestIndex = log.oldestIndex
    var room = PageRoom(count: count)
    var last: UInt64 = 0
    log.forEachChange(of: keys, after: after) { row in
      let change = row.value.change
      page.hasMore = room.isFull && change.index != last
      if page.hasMore { return false }
      last = change.index
      // Hidden changes count, too, so that they cannot make the work unbounded.
      room.take(change.entry)
      page.add(change, for: reader)
      return true
    }
    // This server may be behind the one that the reader asked before.
    page.index = page.hasMore ? last : max(state.keysIndex, after)
    return QueryResult(index: max(last, history.bookmark), value: .ready(page), watch: [keys.watch, .keyBookmark])
  }

  package static let arguments = describe("KeyChangesRequest") {
    $0.field("Prefix", \.query.prefix)
    $0.field("After", \.query.after)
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
  package var count = KeyPage.usualCount

  package init() {}

  package init(_ keys: KeySelection, before: UInt64 = .max, count: Int = KeyPage.usualCount) {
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
    var page = KeyPage()
    page.index = max(index, state.restoredAt)
    page.oldestIndex = log.oldestIndex
    var room = PageRoom(count: count)
    log.forEachChange(of: keys, before: before) { row in
      let change = row.value.change
      page.hasMore = room.isFull && change.index != page.changes.last?.index
      if !page.hasMore, page.add(change, for: reader) { room.take(change.entry) }
      return !page.hasMore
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
  /// - Returns: whether the reader may see the change.
  @discardableResult
  fileprivate mutating func add(_ change: KeyChange, for reader: Reader?) -> Bool {
    if let reader, !reader.allows(.keyRead(change.key)) {
      isFiltered = !reader.isAnonymous
      return false
    }
    changes.append(change)
    return true
  }
}
