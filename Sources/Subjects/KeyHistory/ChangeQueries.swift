package import Model
package import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// The changes below a prefix after an index, oldest first. A page never ends within a transaction.
package struct KVListChanges: KeyPageQuery {
  package typealias Reply = PendingPage<KeyPageContent.Value>
  package typealias Response = IndexedReply<KeyPageContent>
  package static let method = "KVS.ListChanges"

  package var prefix = ""
  package var cursor = FeedCursor()

  package init() {}

  package init(prefix: String, after: UInt64?, count: Int = PageRoom.defaultCount) {
    self.prefix = prefix
    cursor = FeedCursor(after: after, count: count)
  }

  package var keys: KeySelection { KeySelection(prefix, isPrefix: true) }

  package var claimedIndex: UInt64? { cursor.after }

  /// A reader that is not allowed to see any key below the prefix is denied, since it would wait forever.
  package func permission(_ reader: Reader) -> Permission? {
    if let listing = keys.permission(listsByPolicy: reader.listsKeysByPolicy) { return listing }
    return reader.allowsReadingKeys(under: prefix) == false ? .keyRead(prefix) : nil
  }

  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.cursor.compare(with: server)
    return query
  }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage<KeyPage>> {
    let keys = keys
    return cursor.page(of: keys, in: state, watch: [keys.watch]) { (kept: KeptChange, page: inout KeyPage) in
      page.admits(kept.change, for: reader)
    }
  }

  package static let arguments = describe("KeyChangesRequest") {
    $0.field("Prefix", \.query.prefix)
    $0.field("After", \.query.cursor.after)
    $0.field("History", \.query.cursor.historyID)
    $0.field("Count", \.query.cursor.count)
  }
}

/// The versions of a key, or the changes below a prefix, newest first. A page never ends within a transaction.
package struct KVListVersions: KeyPageQuery {
  package typealias Reply = PendingPage<KeyPageContent.Value>
  package typealias Response = IndexedReply<KeyPageContent>
  package static let method = "KVS.ListVersions"

  package var key = ""
  package var isPrefix = false
  /// Only those with a lower index.
  package var before = UInt64.max
  package var count = PageRoom.defaultCount

  package init() {}

  package init(_ keys: KeySelection, before: UInt64 = .max, count: Int = PageRoom.defaultCount) {
    key = keys.name
    isPrefix = keys.isPrefix
    self.before = before
    self.count = count
  }

  package var keys: KeySelection { KeySelection(key, isPrefix: isPrefix) }
  package var needsRefining: Bool { true }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage<KeyPage>> {
    let index = isPrefix ? state.kvEntries(prefix: key).index : state.kvEntry(key).index
    return QueryResult(index: index, value: .deferred { versions(in: state, for: reader, index) }, watch: [keys.watch])
  }

  private func versions(in state: StateSnapshot, for reader: Reader?, _ index: UInt64) -> KeyPage {
    let keys = keys
    let log = state.tables.keyHistory.log(for: keys)
    var page = KeyPage(of: log, in: state)
    page.index = max(index, state.restoredAt)
    var room = PageRoom(count: count)
    // For a prefix, also list the changes from before `oldestIndex` that are still kept for its rarely written keys.
    let listed = isPrefix ? state.tables.keyHistory.longestLog(for: keys) : log
    listed.forEachChange(of: keys, before: before) { row in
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
