import ProconsulSystem
import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

/// A reader's position in a change feed. A feed lists the changes after an index, oldest first and without gaps.
package struct FeedCursor: Sendable, Equatable {
  /// A page ends after this many changes that are hidden from the reader, which bounds the work.
  private static let hiddenMax = 1000

  /// Nil for all that are kept.
  package var after: UInt64?
  package var count = PageRoom.defaultCount
  /// The identity of the history that `after` refers to; "" if the reader does not say.
  package var historyID = ""
  private var isFromAnotherCluster = false

  package init(after: UInt64? = nil, count: Int = PageRoom.defaultCount) {
    self.after = after
    self.count = count
  }

  mutating func compare(with server: ServerContext) { isFromAnotherCluster = after.map(server.isBeyondLog) ?? false }

  /// The next page. It never ends within a transaction.
  ///
  /// - Parameters:
  ///   - watch: fires with each change of the keys.
  ///   - admits: whether the reader is shown a change.
  func page<Page: HistoryPage>(
    of keys: KeySelection, in state: StateSnapshot, watch: [WatchPoint], admits: (Page.Kept, inout Page) -> Bool
  ) -> QueryResult<PendingPage<Page>> {
    let history = state.tables[Page.Kept.history]
    let newest = history.newestIndex(in: state)
    var log = history.log(for: keys)
    // The feed has no deletions for the objects that were removed with a namespace, so its readers must list the
    // contents again.
    if !state.tables.contains(state.scope) { log.drop(through: state.tables.removalIndex) }
    let after = after ?? log.oldestIndex
    if after < log.oldestIndex { return .immediate(.ready(Page(.tooOld(after, log)))) }
    if isFromAnotherCluster, after > newest {
      let text = "index \(after) is not from this cluster, whose newest index is \(newest)"
      return .immediate(.ready(Page(HistoryRefusal(.gone, text, oldestIndex: log.oldestIndex))))
    }

    var page = Page(of: log, in: state)
    // A server that is behind the reader may not have applied the start of the reader's history yet.
    if after <= newest, page.isOfAnotherHistory(than: historyID) {
      return .immediate(.ready(Page(.otherHistory(historyID, oldestIndex: log.oldestIndex))))
    }
    var room = PageRoom(count: count)
    var hidden = 0
    // The reader's position must advance before a heavy key that is hidden from it leaves a gap.
    var hiddenRoom = log.assuredSize / 2
    var last: UInt64 = 0
    var lastShown: UInt64 = 0
    log.forEachChange(of: keys, after: after) { row in
      let change = row.value
      checkInvariant(change.index > after, "a page has only changes after the reader's position")
      let isShown = admits(change, &page)
      let beginsTransaction = change.index != last
      let isOverLimit = isShown ? room.isFull : hidden >= Self.hiddenMax || hiddenRoom <= 0
      page.hasMore = beginsTransaction && isOverLimit
      if page.hasMore { return false }
      last = change.index
      guard isShown else {
        hidden += 1
        hiddenRoom -= change.size
        return true
      }
      room.take(bytes: change.shownSize)
      page.append(change)
      lastShown = last
      return true
    }
    // This server may be behind the one that the reader asked before.
    page.index = page.hasMore ? last : max(newest, after)
    // A blocked reader must not be woken by changes that it may not see: that would reveal them.
    return QueryResult(
      index: max(page.hasMore ? last : lastShown, history.bookmark), value: .ready(page),
      watch: watch + [Page.Kept.bookmarkWatch])
  }
}
