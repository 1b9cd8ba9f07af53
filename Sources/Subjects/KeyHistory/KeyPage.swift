package import Model
package import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// Why a request about the past has no answer. It is part of the response, since errors lose their kind between agents.
package struct HistoryRefusal: Record, Error {
  package enum Kind: String, Sendable {
    /// The changes since the index are no longer kept, or a value was purged.
    case gone
    /// The keys are not as the request assumes.
    case conflict
    case tooLarge
  }

  private var kindName = ""
  package var text = ""
  /// The oldest index that such a request can name.
  package var oldestIndex: UInt64 = 0

  package init() {}

  init(_ kind: Kind, _ text: String, oldestIndex: UInt64 = 0) {
    kindName = kind.rawValue
    self.text = text
    self.oldestIndex = oldestIndex
  }

  package var kind: Kind { Kind(rawValue: kindName) ?? .conflict }

  static func tooOld(_ index: UInt64, _ log: ChangeLog) -> Self {
    let text = "index \(index) is older than the history, which begins at index \(log.oldestIndex)"
    return Self(.gone, text, oldestIndex: log.oldestIndex)
  }

  static func purged(_ key: String, at index: UInt64, _ log: ChangeLog, isOneOfMany: Bool) -> Self {
    let text = "the value that \(key.goQuoted) had at index \(index) was purged"
    return Self(
      .gone, text + (isOneOfMany ? "; add skip-purged to leave such keys out" : ""), oldestIndex: log.oldestIndex)
  }

  static func otherHistory(_ id: String, oldestIndex: UInt64) -> Self {
    Self(
      .gone, "the history \(id.goQuoted) has ended: this cluster was restored or built anew", oldestIndex: oldestIndex)
  }

  package static let schema = Schema<HistoryRefusal>("HistoryRefusal") {
    $0.field("Kind", \.kindName)
    $0.field("Text", \.text)
    $0.field("OldestIndex", \.oldestIndex)
  }
}

/// A part of a long list of changes, keys or their names.
package struct KeyPage: Record {
  package static let defaultCount = 1000
  package static let countMax = 10_000
  /// A page ends once its values have this many bytes.
  static let valueBytes = 4 << 20

  package var changes: [KeyChange] = []
  package var entries: [Row<KVEntry>] = []
  package var names: [String] = []
  /// The index up to which the changes are complete, or at which the keys were read.
  package var index: UInt64 = 0
  package var oldestIndex: UInt64 = 0
  /// "" if the server knows of none.
  package var historyID = ""
  package var hasMore = false
  /// Whether ACLs removed something.
  package var isFiltered = false
  package var refusal: HistoryRefusal?

  package init() {}
  init(_ refusal: HistoryRefusal) { self.refusal = refusal }

  init(of log: ChangeLog, in state: StateSnapshot) {
    oldestIndex = log.oldestIndex
    historyID = state.historyID
  }

  func isOfAnotherHistory(than id: String) -> Bool { !id.isEmpty && !historyID.isEmpty && id != historyID }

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

/// Counts what a page has room for.
struct PageRoom {
  private var count: Int
  private var bytes = KeyPage.valueBytes

  init(count: Int) { self.count = min(max(count, 1), KeyPage.countMax) }

  var isFull: Bool { count <= 0 || bytes <= 0 }

  mutating func take(_ entry: Row<KVEntry>?) {
    count -= 1
    bytes -= entry?.value.value.count ?? 0
  }
}

/// A page, or the work that makes it.
package enum PendingPage: Sendable {
  case ready(KeyPage)
  case deferred(@Sendable () -> KeyPage)

  package var page: KeyPage {
    switch self {
    case .ready(let page): page
    case .deferred(let work): work()
    }
  }
}

/// A read whose result is a page. What may look at the whole history is deferred, and runs off the event loops.
package protocol KeyPageQuery: DescribedQuery where Reply == PendingPage, Response == IndexedReply<KeyPageContent> {
  var keys: KeySelection { get }
  /// - Parameter reader: nil if it may read everything.
  func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage>
}

extension KeyPageQuery {
  package func evaluate(_ state: StateSnapshot) -> QueryResult<PendingPage> { page(in: state, for: nil) }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<PendingPage> {
    LimitedResult(page(in: state, for: reader.isUnlimited ? nil : reader))
  }

  package func permission(_ reader: Reader) -> Permission? { keys.permission(listsByPolicy: reader.listsKeysByPolicy) }
  package func limit(_ reply: inout PendingPage, to reader: Reader) -> Bool { false }
  package func refine(_ reply: PendingPage, in state: StateSnapshot) -> PendingPage { .ready(reply.page) }

  package static func response(_ reply: PendingPage) -> IndexedReply<KeyPageContent> { IndexedReply(reply.page) }
  package static func reply(_ response: IndexedReply<KeyPageContent>) -> PendingPage { .ready(response.value) }

  package static func isLong(_ reply: PendingPage) -> Bool {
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
