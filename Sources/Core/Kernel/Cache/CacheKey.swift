import Model
package import NIOCore

/// How a cached response is kept current.
package enum CacheMode: Sendable {
  /// By a background blocking query. The response is always current while the servers are reachable, so `Cache-Control` has no
  /// effect.
  case followed
  /// By a fetch on request, if the cached response is too old.
  case fetched
}

/// A query whose response can be cached. Equal queries have equal responses.
package protocol CacheableQuery: KeptQuery, Hashable {
  static var cacheMode: CacheMode { get }
  /// Asks the servers, which for some queries takes more than one call.
  func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)?
  /// The answer, if an event stream has it already.
  func heldAnswer(in views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop) -> CachedAnswer<Reply>?
  /// The answer to a stale read, if the agent is busy enough to follow it with a stream, and that stream is current.
  func staleAnswer(in views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop) -> Answer<Reply>?
  /// Answers the query from an event stream; nil if streaming does not support it.
  ///
  /// - Parameter fallback: sends the query to the servers if they turn out not to support streaming.
  func read(
    _ views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Reply>, ServerError>) -> Void
  ) -> StreamedRead?
}

extension CacheableQuery {
  package static var cacheMode: CacheMode { .followed }

  package func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? { backend.query(self, options, on: loop, completion) }

  package func heldAnswer(in views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop) -> CachedAnswer<
    Reply
  >? { nil }

  package func staleAnswer(in views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop) -> Answer<
    Reply
  >? { nil }

  package func read(
    _ views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Reply>, ServerError>) -> Void
  ) -> StreamedRead? { nil }
}

/// Views that the servers keep current by streaming events, on client agents.
package protocol EventStreams: Sendable {
  /// Opens the streams that wait to be opened again.
  func resume()
  func shutdown()
}

/// A read answered by an event stream, immediately or later.
package struct StreamedRead {
  /// Nil if it is already answered.
  package let pending: (any PendingQuery)?

  package init(pending: (any PendingQuery)?) { self.pending = pending }
}

/// Identifies a cached response. Includes the token, since servers filter results by ACLs.
package struct CacheKey: Hashable, Sendable {
  package let query: any Hashable & Sendable
  package let datacenter: String
  package let token: String
  let scope: Scope
  /// Computed once: a lookup compares a key with several others, and queries are slow to compare.
  private let digest: Int

  package init(query: any Hashable & Sendable, _ options: QueryOptions) {
    self.query = query
    datacenter = options.datacenter
    token = options.token
    scope = options.scope
    var hasher = Hasher()
    hasher.combine(ObjectIdentifier(type(of: query)))
    query.hash(into: &hasher)
    hasher.combine(datacenter)
    hasher.combine(token)
    hasher.combine(scope)
    digest = hasher.finalize()
  }

  package static func == (a: CacheKey, b: CacheKey) -> Bool {
    a.digest == b.digest && a.datacenter == b.datacenter && a.token == b.token && a.scope == b.scope
      && isEqual(a.query, b.query)
  }

  private static func isEqual<Query: Equatable>(_ query: Query, _ other: Any) -> Bool { query == other as? Query }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(digest)
  }
}

/// How old a cached response may be if it is fetched on request. In seconds.
package struct CacheFreshness: Sendable, Equatable {
  /// Maximum age; nil for any, 0 to always fetch.
  package var maxAge: UInt64?
  /// Whether to fetch regardless of the age.
  package var mustRevalidate = false
  /// Maximum age of a response that is used if the servers are unreachable.
  package var staleIfError: UInt64 = 0

  package init() {}

  /// Whether a response of this age is acceptable.
  package func accepts(age: UInt64) -> Bool {
    if mustRevalidate || maxAge == 0 { return false }
    return age <= maxAge ?? .max
  }
}

/// A response from the cache.
package struct CachedAnswer<Reply: Sendable>: Sendable {
  package var answer: Answer<Reply>
  /// Seconds for which the response may be stale; nil if it was just fetched.
  package var age: UInt64?

  package init(answer: Answer<Reply>, age: UInt64?) {
    self.answer = answer
    self.age = age
  }
}
