import Basics
import Model
import NIOCore
import ProconsulTelemetry
import Synchronization

/// The agent's one cache, with an entry for each query and token. It is the backend of the HTTP API, of DNS and of the proxies.
///
///     CacheRead ──▶ CacheEntry ◀── a call, a blocking query or a stream ── servers
///                       ▲▼
///                LastGoodAnswers: the archive, and whether any server answers
package final class AgentCache: Sendable {
  /// The limits on entries. Idle entries have their own limit, because each may keep a blocking query open on a server.
  package static let retention = Retention(countMax: 16_384, idleTime: .minutes(5), idleMax: 1024, lifetime: .hours(72))
  /// The lowest `max_stale` that a stream can satisfy. An agent needs several seconds to notice that a stream's server
  /// has gone silent.
  package static let leastMaxStale = GoDuration.minutes(1)
  /// The stale reads per second above which the agent serves them from streams. Each stream costs memory on a server.
  private static let busyRate = 100
  private static let staleStreamsMax = 4096

  package let datacenter: String
  let context: CacheContext
  private let isRemote: @Sendable (QueryOptions) -> Bool
  private let staleReads = Mutex((count: 0, secondEnd: NIODeadline.distantPast, wasBusy: false))
  private let table = SweptTable<CacheKey, CacheEntry>(AgentCache.retention) { count, evicted in
    CacheMetrics.count.set(count)
    if evicted > 0 { CacheMetrics.expired.increment(by: evicted) }
  }

  /// - Parameters:
  ///   - isRemote: whether a read goes to another agent. Local reads use the cache only with `?cached`.
  ///   - time: returns the seconds since 1970.
  package init(
    backend: any Backend, streams: (any EventStreams)? = nil, lastGood: (any LastGoodAnswers)? = nil,
    isRemote: @escaping @Sendable (QueryOptions) -> Bool = { _ in false },
    time: @escaping @Sendable () -> Int = { Int(WallClock.seconds) }
  ) {
    datacenter = backend.datacenter
    context = CacheContext(servers: backend, streams: streams, lastGood: lastGood, time: time)
    self.isRemote = isRemote
  }

  package var hasStreams: Bool { context.streams != nil }
  package var fetchRate: FetchRate { context.rate.withLock { $0 } }

  /// Limits the refreshes of each entry (`cache.entry_fetch_rate`, `cache.entry_fetch_max_burst`).
  package func setFetchRate(_ perSecond: Double, burst: Int) {
    context.rate.withLock { $0 = FetchRate(perSecond, burst: burst) }
  }

  /// - Parameter isCached: whether to serve the cached entry, as `?cached` does. If false, the result is as fresh as a
  ///   server's.
  @discardableResult
  package func read<Query: CacheQuery>(
    _ query: Query, _ options: QueryOptions, isCached: Bool = true, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    var options = options
    if isCached { options.consistency = .stale }
    let fallback = fallback(for: query, options) ?? .never
    return begin(query, options, isCached: isCached, fallback, on: loop, Self.typed(completion))
  }

  /// When the read falls back to the last good answer; nil if the read gains nothing from a cache entry.
  private func fallback(for query: any CacheQuery, _ options: QueryOptions) -> ReadFallback? {
    guard let category = query.category(for: options.token) else { return nil }
    if let fallback = context.lastGood?.fallback(for: category, options) { return fallback }
    return if case .discovery = category { .never } else { nil }
  }

  private static func typed<Reply>(_ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void)
    -> CacheRead.Completion
  {
    { result in
      switch result {
      case .success(let answer): completion(.success(answer.typed()))
      case .failure(let error): completion(.failure(error))
      }
    }
  }

  private func begin(
    _ query: any CacheQuery, _ options: QueryOptions, isCached: Bool, _ fallback: ReadFallback,
    on loop: any EventLoop, _ completion: @escaping CacheRead.Completion
  ) -> (any PendingQuery)? {
    let isBlocking = options.minIndex > 0 || options.heldAccessIndex != nil
    // A stream may come from any server, and covers only one namespace.
    var mayStream =
      (isBlocking || options.consistency == .stale) && options.consistency != .consistent && options.mayStream
      && !options.scope.isAllNamespaces && query.streamedService != nil && context.streams?.isSupported == true
    var policy = isCached ? ReadState.Policy.cache : .ask
    if policy == .ask, mayStream, isBlocking { policy = .stream }
    if policy == .ask, mayStream, isBusy(with: options, now: loop.now) { policy = .askUnlessStreamed }
    let entry = entry(for: query, options, on: loop)
    let wider = mayStream && policy != .ask ? query.wider(keyPrefixes: []) : nil
    let source = wider.map { self.entry(for: $0, options, on: loop) } ?? entry
    if policy == .askUnlessStreamed { mayStream = context.streams?.openCount ?? 0 < Self.staleStreamsMax }
    let position = query.canBlock ? options.position : .start
    let state = ReadState(
      policy: policy, fallback: fallback, mayStream: mayStream, minIndex: position.index, position: position,
      maxStale: options.maxStale, freshness: options.cache)
    let read = CacheRead(state, options, entry: entry, source: source, in: self, on: loop, completion)
    if loop.inEventLoop { read.take(.changed) } else { loop.execute { read.take(.changed) } }
    return read.isOver ? nil : read
  }

  /// Counts a stale read that a stream could serve, and returns whether the previous second had at least `busyRate`
  /// such reads.
  private func isBusy(with options: QueryOptions, now: NIODeadline) -> Bool {
    guard options.maxStale <= .zero || options.maxStale >= Self.leastMaxStale, context.isOwn(options.datacenter) else {
      return false
    }
    return staleReads.withLock { reads in
      if now >= reads.secondEnd {
        let wasBusy = reads.count >= Self.busyRate && now < reads.secondEnd + .seconds(1)
        reads = (count: 0, secondEnd: now + .seconds(1), wasBusy: wasBusy)
      }
      reads.count += 1
      return reads.wasBusy
    }
  }

  // MARK: Entries

  package var entries: [CacheEntry] { table.entries }

  package func entry(for query: any CacheQuery, _ options: QueryOptions, on loop: any EventLoop) -> CacheEntry {
    let key = CacheKey(query: query, options, ownDatacenter: datacenter)
    return table.entry(key, on: loop) { CacheEntry(query, key, context, on: loop) }
  }

  /// The last result that the token got for this query or a wider one. If there is none, the answer may be built
  /// from the agent's own registrations.
  package func lastGood(of entry: CacheEntry, on loop: any EventLoop) -> CachedResult? {
    guard let archive = context.lastGood else { return nil }
    let query = entry.query
    var best = entry.last { archive.savedResult(of: entry) }
    let wider = query.wider(keyPrefixes: archive.keyPrefixes).map { self.entry(for: $0, entry.options, on: loop) }
    if let wider, let cached = wider.last(orElse: { archive.savedResult(of: wider) }), cached.supersedes(best),
      let all = cached.answer,
      let part = query.narrowed(
        answer: all, isPermitted: { archive.localKnowledge(for: entry.options).reader()?.allows($0) == true })
    {
      best = CachedResult(.success(part), confirmedAt: cached.confirmedAt)
    }
    if best == nil, archive.contact.isLost, entry.options.datacenter.isEmpty, let blank = query.blankAnswer,
      let time = archive.lastContactTime,
      query.corrected(answer: blank, by: archive.localKnowledge(for: entry.options)) != nil
    {
      // Store the empty answer, so that watchers are also notified when the last instance is removed.
      best = entry.last { CachedResult(.success(blank), confirmedAt: time) }
      if let best { archive.save(best, of: entry, change: .index) }
    }
    guard let best, archive.mayServe(best, to: entry.options.token) else { return nil }
    if let answer = best.answer, !query.isSafeWhenStale(answer) { return nil }
    return best
  }

  /// Frees the decoded results that only an outage would need.
  package func removeDormantEntries() {
    for entry in entries where entry.isDormant {
      table.remove(entry, for: CacheKey(query: entry.query, entry.options))
      entry.end()
    }
  }

  /// Removes all entries and stops their updaters.
  package func shutdown() {
    table.endAll()
    context.streams?.shutdown()
  }
}

extension AgentCache: Backend {
  package var datacenters: [String] { context.servers.datacenters }
  package var leaderAddress: String { context.servers.leaderAddress }
  package var peerAddresses: [String] { context.servers.peerAddresses }
  package var leaderSilence: GoDuration? { context.servers.leaderSilence }

  @discardableResult
  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard isRemote(options), let query = query.cacheQuery, let fallback = fallback(for: query, options) else {
      guard context.lastGood != nil else { return context.servers.query(query, options, on: loop, completion) }
      return context.servers.query(query, options, on: loop) {
        [context, token = options.token, datacenter = options.datacenter] result in
        let error = result.error
        guard context.learns(from: error) else { return completion(result) }
        context.learn(from: error, token: token, in: datacenter) { loop.execute { completion(result) } }
      }
    }
    return begin(query, options, isCached: false, fallback, on: loop, Self.typed(completion))
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    context.servers.write(request, in: scope, datacenter: datacenter, token: token, on: loop) { [context] result in
      let error = result.error
      guard context.learns(from: error) else { return completion(result) }
      context.learn(from: error, token: token, in: datacenter) { loop.execute { completion(result) } }
    }
  }

  package func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) {
    context.servers.saveSnapshot(options, on: loop, completion)
  }

  package func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    context.servers.restoreSnapshot(archive, datacenter: datacenter, token: token, on: loop, completion)
  }
}
