import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

extension Exchange {
  private static let oldestIndexHeader = "X-Consul-Oldest-Index"

  /// Reads a page. Responds with the refusal if there is one; otherwise passes the page on with the headers for its
  /// position.
  ///
  /// - Parameter historyID: the history that the page must come from; "" for any.
  func readPage<Query: ReadQuery, Page>(
    _ query: Query, of historyID: String, _ options: QueryOptions,
    _ send: @escaping @Sendable (ResponseHead, Page) -> Void
  ) where Query.Reply == PendingPage<Page> {
    read(query, options) { [self] answer in
      let page = answer.value.page
      if let refusal = page.refusal { return refuse(refusal) }
      if page.isOfAnotherHistory(than: historyID) {
        return refuse(.otherHistory(historyID, oldestIndex: page.oldestIndex))
      }
      var head = head(answer, options)
      head.meta?.index = page.index
      head.isFiltered = page.isFiltered
      head.headers.append((Self.oldestIndexHeader, String(page.oldestIndex)))
      if !page.historyID.isEmpty { head.headers.append(("X-Consul-History", page.historyID)) }
      if page.hasMore { head.headers.append(("X-Consul-More", "true")) }
      send(head, page)
    }
  }

  func refuse(_ refusal: HistoryRefusal) {
    var head = ResponseHead(.conflict, .text)
    switch refusal.kind {
    case .gone:
      head.status = .gone
      head.headers.append((Self.oldestIndexHeader, String(refusal.oldestIndex)))
    case .tooLarge: head.status = .contentTooLarge
    case .conflict: break
    }
    text(head, refusal.text)
  }
}

extension Request {
  /// - Throws: 400 for anything but a number, also for an empty parameter.
  func index(_ name: String) throws(HTTPError) -> UInt64? {
    do throws(HTTPError) { return try unsignedParameter(name) } catch { throw .badRequest(error.text) }
  }

  var historyID: String { query["history"] ?? "" }

  func pageCount() throws(HTTPError) -> Int {
    guard let count = try index("limit") else { return PageRoom.defaultCount }
    guard (1...UInt64(PageRoom.countMax)).contains(count) else {
      throw .badRequest("?limit is out of range; use 1 to \(PageRoom.countMax)")
    }
    return Int(count)
  }

  func feedCursor() throws(HTTPError) -> FeedCursor {
    var cursor = FeedCursor(after: try index("index"), count: try pageCount())
    cursor.historyID = historyID
    return cursor
  }
}
