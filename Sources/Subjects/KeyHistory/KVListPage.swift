package import Model
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// One page of the keys below a prefix, or one key, now or at an earlier index.
package struct KVListPage: KeyPageQuery {
  package typealias Reply = PendingPage<KeyPageContent.Value>
  package typealias Response = IndexedReply<KeyPageContent>
  package static let method = "KVS.ListPage"

  package var key = ""
  package var isPrefix = true
  /// Nil for the current keys.
  package var index: UInt64?
  /// The last key or name of the previous page.
  package var after: String?
  package var count = PageRoom.defaultCount
  package var isNamesOnly = false
  /// Truncates names, as in `KVKeys`.
  package var separator = ""
  package var skipsPurged = false

  package init() {}

  package init(_ keys: KeySelection, at index: UInt64?) {
    key = keys.name
    isPrefix = keys.isPrefix
    self.index = index
  }

  package var keys: KeySelection { KeySelection(key, isPrefix: isPrefix) }
  package var needsRefining: Bool { true }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage<KeyPage>> {
    .immediate(
      .deferred {
        do throws(HistoryRefusal) { return try read(state, for: reader) } catch { return KeyPage(error) }
      })
  }

  private func read(_ state: StateSnapshot, for reader: Reader?) throws(HistoryRefusal) -> KeyPage {
    let keys = keys
    let past = try PastKeys(keys, at: index ?? state.keysIndex, in: state)
    var page = KeyPage(of: past.log, in: state)
    page.index = index ?? state.keysIndex
    if isPrefix, let reader, !reader.isAnonymous {
      page.isFiltered = VisibleKeyCursor.hidesSome(of: past.rows, prefix: keys.bytes, from: reader.keyVisibility)
    }
    if !isPrefix {
      page.entries = past.rows.value(keys.bytes).map { [$0] } ?? []
    } else if isNamesOnly {
      var cursor = KeyNameCursor(
        past.rows, prefix: keys.bytes, separator: .exact(separator), visibility: reader?.keyVisibility)
      if let after { cursor.skip(through: after) }
      page.names = fill(&page.hasMore, from: { cursor.next() }, entry: { _ in nil })
    } else {
      var cursor = VisibleKeyCursor(past.rows, prefix: keys.bytes, visibility: reader?.keyVisibility)
      if let after { cursor.skip(through: .exact(after)) }
      func next() -> Row<KVEntry>? {
        while let row = cursor.next() {
          if !skipsPurged || !past.isPurged(row.value.key) { return row }
        }
        return nil
      }
      page.entries = fill(&page.hasMore, from: next, entry: { $0 })
    }
    for entry in page.entries { try past.requireValue(of: entry.value.key) }
    return page
  }

  private func fill<Element>(
    _ hasMore: inout Bool, from next: () -> Element?, entry: (Element) -> Row<KVEntry>?
  ) -> [Element] {
    var room = PageRoom(count: count)
    var elements: [Element] = []
    while !room.isFull, let element = next() {
      elements.append(element)
      room.take(entry(element))
    }
    hasMore = room.isFull && next() != nil
    return elements
  }

  package static let arguments = describe("KeyPageRequest") {
    $0.field("Key", \.query.key)
    $0.field("Recurse", \.query.isPrefix)
    $0.field("At", \.query.index)
    $0.field("After", \.query.after)
    $0.field("Count", \.query.count)
    $0.field("NamesOnly", \.query.isNamesOnly)
    $0.field("Separator", \.query.separator)
    $0.field("SkipPurged", \.query.skipsPurged)
  }
}
