package import Model
package import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel

/// A part of a long list of changes, keys or their names.
package struct KeyPage: HistoryPage {
  package var changes: [KeyChange] = []
  package var entries: [Row<KVEntry>] = []
  package var names: [String] = []
  package var index: UInt64 = 0
  package var oldestIndex: UInt64 = 0

  package var historyID = ""
  package var hasMore = false

  package var isFiltered = false
  package var refusal: HistoryRefusal?

  package init() {}
  package mutating func append(_ kept: KeptChange) { changes.append(kept.change) }

  package static let schema = Schema<KeyPage>("KeyPage") {
    $0.field("Changes", \.changes)
    $0.field("Entries", \.entries)
    $0.field("Names", \.names)
    $0.field("Index", \.index)
    $0.field("OldestIndex", \.oldestIndex)
    $0.field("History", \.historyID)
    $0.field("More", \.hasMore)
    $0.field("Filtered", \.isFiltered)
    $0.field("Refusal", \.refusal)
  }
}

extension PageRoom {
  mutating func take(_ entry: Row<KVEntry>?) { take(bytes: entry?.value.value.count ?? 0) }
}

/// A read whose result is a page of keys.
package protocol KeyPageQuery: PageQuery where Content == KeyPageContent {
  var keys: KeySelection { get }
}

extension KeyPageQuery {
  package func permission(_ reader: Reader) -> Permission? { keys.permission(listsByPolicy: reader.listsKeysByPolicy) }

  package static func isLong(_ reply: PendingPage<KeyPage>) -> Bool {
    let page = reply.page
    return page.changes.isLong || page.entries.isLong || page.names.isLong
  }
}

package enum KeyPageContent: IndexedContent {
  package static let empty = KeyPage()
  package typealias Value = KeyPage
  package static let schema = describe("IndexedKeyPage", "Page")
}

extension KeySelection {
  /// A single key needs read permission; lists are filtered instead.
  func permission(listsByPolicy: Bool) -> Permission? {
    if isPrefix { listsByPolicy ? .keyList(name) : nil } else { .keyRead(name) }
  }
}
