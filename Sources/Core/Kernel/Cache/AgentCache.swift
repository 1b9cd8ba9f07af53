import Model
package import NIOCore
import ProconsulTelemetry
import Synchronization

/// The agent's cache of server responses, for requests with `?cached`. Any number of clients costs the servers one blocking
/// query, and cached responses are available even while no server is reachable.
///
///     client ── AgentCache ── CacheEntry ──fetch, refresh──▶ Backend
///                        └─── HealthViews, for the health of services on client agents
///
/// It uses servers through `Backend` only, so it works the same on client and server agents.
package final class AgentCache: Sendable {
  /// An idle entry is there for outages of the servers, which may last a weekend. It also costs one of them a blocking query.
  package static let retention = Retention(countMax: 16_384, idleTime: .minutes(5), idleMax: 1024, lifetime: .hours(72))

  private let backend: any Backend
  /// Event streams; nil if streaming is disabled.
  package let views: (any EventStreams)?
  private let lastGood: (any LastGoodAnswers)?
  package let settings: CacheSettings
  private let entries = SweptTable<CacheKey>(AgentCache.retention) { count, evicted in
    CacheMetrics.count.set(count)
    if evicted > 0 { CacheMetrics.expired.increment(by: evicted) }
  }

  /// - Parameters:
  ///   - views: event streams for service health.
  ///   - now: monotonic nanoseconds.
  package init(
    backend: any Backend, views: (any EventStreams)? = nil, lastGood: (any LastGoodAnswers)? = nil,
    now: @escaping @Sendable () -> UInt64 = { NIODeadline.now().uptimeNanoseconds }
  ) {
    self.backend = backend
    self.views = views
    self.lastGood = lastGood
    settings = CacheSettings(now: now)
  }

  /// Limits the refreshes of each entry (`cache.entry_fetch_rate`, `cache.entry_fetch_max_burst`).
  package func setFetchRate(_ perSecond: Double, burst: Int) { settings.rate = FetchRate(perSecond, burst: burst) }

  /// Answers a query from the cache if possible, otherwise from the servers.
  @discardableResult
  package func query<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    if let held = heldAnswer(to: query, options, on: loop) {
      completion(.success(aged(held)))
      return nil
    }
    guard let lastGood else { return readFromCache(query, options, on: loop, completion) }
    var stale = options
    if stale.consistency == .leaseBased { stale.consistency = .stale }
    return lastGood.read(query, stale, on: loop, completion) { [self] in readFromCache(query, $0, on: loop, $1) }
  }

  /// An agent notices only after some seconds that the server of a stream is silent, so it cannot promise less staleness than this.
  private static let leastMaxStale = GoDuration.minutes(1)

  /// Answers a stale read without a server, if a stream is as current as a server would be.
  package func staleAnswer<Query: CacheableQuery>(to query: Query, _ options: QueryOptions, on loop: any EventLoop)
    -> Answer<Query.Reply>?
  {
    guard options.consistency == .stale, options.minIndex == 0, let views = views(for: options),
      options.maxStale <= .zero || options.maxStale >= Self.leastMaxStale,
      options.datacenter.isEmpty || options.datacenter == backend.datacenter,
      let answer = query.staleAnswer(in: views, options, on: loop), backend.leaderSilence == nil,
      lastGood?.isOutage != true
    else { return nil }
    CacheMetrics.staleHit.increment()
    return answer
  }

  /// A stream carries one namespace.
  private func views(for options: QueryOptions) -> (any EventStreams)? {
    options.mayStream && !options.scope.isAllNamespaces ? views : nil
  }

  /// The common case, which needs nothing to wait with: a stream has the answer, and it may be served as it is.
  private func heldAnswer<Query: CacheableQuery>(
    to query: Query, _ options: QueryOptions, on loop: any EventLoop
  ) -> CachedAnswer<Query.Reply>? {
    guard let views = views(for: options), options.consistency != .consistent, options.maxStale <= .zero,
      lastGood?.isOutage != true
    else {
      return nil
    }
    return query.heldAnswer(in: views, options, on: loop)
  }

  private func readFromCache<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop, _ completion: @escaping Completion<Query.Reply>
  ) -> PendingQuery? {
    withinMaxStale(query, options, on: loop, completion) { [self] completion in
      let cached: @Sendable () -> (any PendingQuery)? = { [self] in readCached(query, options, on: loop, completion) }
      return readStreamed(query, options, on: loop, fallback: cached, completion)
    }
  }

  private typealias Completion<Reply: Sendable> = @Sendable (Result<CachedAnswer<Reply>, ServerError>) -> Void

  private func readStreamed<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?, _ completion: @escaping Completion<Query.Reply>
  ) -> PendingQuery? {
    // A stream may come from any server.
    guard let views = views(for: options), options.consistency != .consistent,
      let read = query.read(views, options, on: loop, fallback: fallback, aging(completion))
    else { return fallback() }
    return read.pending
  }

  /// Adds the server's time without a leader to a cached response.
  private func aged<Reply>(_ cached: CachedAnswer<Reply>) -> CachedAnswer<Reply> {
    guard let silence = backend.leaderSilence else { return cached }
    let milliseconds = UInt64(clamping: silence.nanoseconds / 1_000_000)
    var cached = cached
    cached.answer.knownLeader = false
    cached.answer.lastContactMilliseconds = max(cached.answer.lastContactMilliseconds, milliseconds)
    cached.age = cached.age.map { max($0, milliseconds / 1000) }
    return cached
  }

  private func aging<Reply>(_ completion: @escaping Completion<Reply>) -> Completion<Reply> {
    { [self] result in completion(result.map { aged($0) }) }
  }

  /// Repeats the read on the leader if its result is older than `max_stale`.
  private func withinMaxStale<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop, _ completion: @escaping Completion<Query.Reply>,
    read: (@escaping Completion<Query.Reply>) -> PendingQuery?
  ) -> PendingQuery? {
    guard options.maxStale > .zero else { return read(completion) }
    let handle = ReplaceableQuery()
    let first = read { [backend] result in
      guard case .success(let found) = result, found.answer.isOlder(than: options.maxStale) else {
        return completion(result)
      }
      var fresh = options
      fresh.consistency = .leaseBased
      // The wait is over.
      fresh.minIndex = 0
      handle.replace(
        by: query.fetch(from: backend, fresh, on: loop) { completion($0.map { CachedAnswer(answer: $0, age: nil) }) })
    }
    handle.begin(with: first)
    return handle
  }

  private func readCached<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    read(query, mode: Query.cacheMode, options, on: loop) { [backend] position, loop, answer in
      var fetch = QueryOptions(in: options.scope)
      fetch.datacenter = options.datacenter
      fetch.token = options.token
      // Cached responses may be stale anyway, so any server will do.
      fetch.consistency = .stale
      fetch.follow(after: position)
      return query.fetch(from: backend, fetch, on: loop, answer)
    } completion: {
      completion($0)
    }
  }

  /// Answers a blocking query from an event stream if there is one, otherwise from the servers.
  @discardableResult
  package func follow<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    guard let lastGood else { return readFromServers(query, options, on: loop, completion) }
    return lastGood.read(query, options, on: loop, completion) { [self] in readFromServers(query, $0, on: loop, $1) }
  }

  private func readFromServers<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop, _ completion: @escaping Completion<Query.Reply>
  ) -> PendingQuery? {
    withinMaxStale(query, options, on: loop, completion) { [self] completion in
      let ask: @Sendable () -> (any PendingQuery)? = { [backend] in
        query.fetch(from: backend, options, on: loop) { completion($0.map { CachedAnswer(answer: $0, age: nil) }) }
      }
      return readStreamed(query, options, on: loop, fallback: ask, completion)
    }
  }

  /// The same for responses that take more than one query.
  ///
  /// - Parameters:
  ///   - question: the cache key; equal questions have equal answers.
  ///   - keeps: whether an answer should be cached.
  ///   - fetch: requests the answer from the servers.
  @discardableResult
  package func read<Reply: Sendable>(
    _ question: any Hashable & Sendable, mode: CacheMode = .fetched, _ options: QueryOptions,
    on loop: any EventLoop, keeps: @escaping @Sendable (Reply) -> Bool = { _ in true },
    fetch:
      @escaping @Sendable (
        _ position: ReadPosition, _ loop: any EventLoop,
        _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
      ) -> (any PendingQuery)?,
    completion: @escaping @Sendable (Result<CachedAnswer<Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    let key = CacheKey(query: question, options)
    let entry = entries.entry(key, on: loop) {
      CacheEntry(mode, on: loop, settings: settings, keeps: keeps, fetch: fetch)
    }
    let completion = aging(completion)
    let freshness = options.cache ?? CacheFreshness()
    let minIndex = mode == .followed ? options.minIndex : 0
    if let found = entry.found(minIndex: minIndex, freshness) {
      CacheMetrics.hit.increment()
      completion(.success(found))
      return nil
    }
    CacheMetrics.miss.increment()
    let waiter = CacheWaiter(entry, minIndex: minIndex, freshness, on: loop, fetch: fetch, completion: completion)
    waiter.start(atMost: BlockingTime.timeout(options.maxTime))
    return waiter
  }

  // MARK: entries

  package var count: Int { entries.count }

  /// Ends the back-off of all entries and streams, because the servers answer again.
  package func resume() {
    for entry in entries.entries { (entry as? any Resumable)?.resume() }
    views?.resume()
  }

  /// Removes all entries and stops their refreshes.
  package func shutdown() {
    entries.endAll()
    views?.shutdown()
  }
}

/// The refresh rate limit of an entry.
package struct FetchRate: Sendable {
  /// Infinite by default.
  var perSecond: Double
  package var burst: Int

  init(_ perSecond: Double = .infinity, burst: Int = 2) {
    self.perSecond = perSecond
    self.burst = burst
  }
}

/// Shared by all entries.
package final class CacheSettings: Sendable {
  package let now: @Sendable () -> UInt64
  private let current = Mutex(FetchRate())

  init(now: @escaping @Sendable () -> UInt64) { self.now = now }

  package var rate: FetchRate {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }
}

enum CacheMetrics {
  static let count = MetricLevel("cache.entries_count")
  static let hit = MetricsRegistry.shared.counter("cache.hit", isHot: true)
  static let staleHit = MetricsRegistry.shared.counter("cache.stale_hit", isHot: true)
  static let miss = MetricsRegistry.shared.counter("cache.miss")
  static let expired = MetricsRegistry.shared.counter("cache.evict_expired")
  static let failed = MetricsRegistry.shared.counter("cache.fetch_error")
  private static let news = MetricsRegistry.shared.counter(
    "cache.fetch_success", [MetricLabel("result_not_modified", "false")])
  private static let nothingNew = MetricsRegistry.shared.counter(
    "cache.fetch_success", [MetricLabel("result_not_modified", "true")])

  static func fetched(changed: Bool) -> MetricCounter { changed ? news : nothingNew }
}
