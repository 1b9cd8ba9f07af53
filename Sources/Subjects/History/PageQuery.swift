package import ProconsulKernel
package import ProconsulStore

/// A read whose result is a page. What may look at the whole history is deferred, and runs off the event loops.
package protocol PageQuery: DescribedQuery, NamespacedQuery
where Reply == PendingPage<Content.Value>, Response == IndexedReply<Content>, Content.Value: HistoryPage {
  associatedtype Content: IndexedContent

  /// - Parameter reader: nil if it may read everything.
  func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<Reply>
}

extension PageQuery {
  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> { page(in: state, for: nil) }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<Reply> {
    LimitedResult(page(in: state, for: reader.isUnlimited ? nil : reader))
  }

  package func limit(_ reply: inout Reply, to reader: Reader) -> Bool { false }
  package func refine(_ reply: Reply, in state: StateSnapshot) -> Reply { .ready(reply.page) }
  package static func response(_ reply: Reply) -> Response { IndexedReply(reply.page) }
  package static func reply(_ response: Response) -> Reply { .ready(response.value) }
}
