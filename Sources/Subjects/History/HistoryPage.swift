package import Model
import ProconsulBaseSubjects
import ProconsulStore

/// A part of a long list that is read from a history.
package protocol HistoryPage: Record {
  associatedtype Kept: LoggedChange

  /// The index up to which the changes are complete, or at which the contents were read.
  var index: UInt64 { get set }
  var oldestIndex: UInt64 { get set }
  /// The identity of the history; "" if the server knows of none.
  var historyID: String { get set }
  var hasMore: Bool { get set }
  /// Whether ACLs removed something.
  var isFiltered: Bool { get set }
  var refusal: HistoryRefusal? { get set }

  mutating func append(_ kept: Kept)
}

extension HistoryPage {
  init(_ refusal: HistoryRefusal) {
    self.init()
    self.refusal = refusal
  }

  init(of log: ChangeLog<Kept>, in state: StateSnapshot) {
    self.init()
    oldestIndex = log.oldestIndex
    historyID = state.historyID
  }

  func isOfAnotherHistory(than id: String) -> Bool { !id.isEmpty && !historyID.isEmpty && id != historyID }
}

/// Counts what a page has room for.
package struct PageRoom {
  package static let defaultCount = 1000
  package static let countMax = 10_000

  private var count: Int
  /// A page ends once its values have this many bytes.
  private var bytes = 4 << 20

  init(count: Int) { self.count = min(max(count, 1), Self.countMax) }

  var isFull: Bool { count <= 0 || bytes <= 0 }

  mutating func take(bytes taken: Int) {
    count -= 1
    bytes -= taken
  }
}

/// A page, or the work that makes it.
package enum PendingPage<Page: HistoryPage>: Sendable {
  case ready(Page)
  case deferred(@Sendable () -> Page)

  package var page: Page {
    switch self {
    case .ready(let page): page
    case .deferred(let work): work()
    }
  }
}
