import Model
import NIOCore
import ProconsulTelemetry
import Synchronization

/// Fetches a response with a blocking query; the position is `start` for an immediate response.
typealias CacheFetch<Reply: Sendable> =
  @Sendable (
    _ position: ReadPosition, _ loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)?

protocol Resumable {
  func resume()
}

/// One cached response: fetches it, keeps it current and notifies waiting requests.
final class CacheEntry<Reply: Sendable>: SweptEntry, Resumable {
  private struct State {
    var core = CacheEntryState<Reply>()
    var allowance: FetchAllowance
    var waiters: [ObjectIdentifier: CacheWaiter<Reply>] = [:]
    /// The current fetch, or the delay before the next one.
    var pending: (any PendingQuery)?
    var pause: Scheduled<Void>?
    var isOver = false
  }

  private let mode: CacheMode
  /// The loop for background refreshes: that of the first request.
  private let loop: any EventLoop
  private let fetch: CacheFetch<Reply>
  private let keeps: @Sendable (Reply) -> Bool
  private let settings: CacheSettings
  private let state: Mutex<State>

  /// - Parameter keeps: whether an answer should be cached.
  init(
    _ mode: CacheMode, on loop: any EventLoop, settings: CacheSettings, keeps: @escaping @Sendable (Reply) -> Bool,
    fetch: @escaping CacheFetch<Reply>
  ) {
    self.mode = mode
    self.loop = loop
    self.settings = settings
    self.keeps = keeps
    self.fetch = fetch
    state = Mutex(State(allowance: FetchAllowance(burst: settings.rate.burst, now: settings.now())))
  }

  var standing: EntryStanding {
    state.withLock { state in
      guard state.waiters.isEmpty else { return .inDemand }
      return state.core.answer == nil ? .empty : .ordinary
    }
  }

  // MARK: readers

  /// The cached response, if it satisfies the request.
  func found(minIndex: UInt64, _ freshness: CacheFreshness) -> CachedAnswer<Reply>? {
    let now = settings.now()
    return state.withLock { $0.core.found(mode, minIndex: minIndex, freshness, now: now) }
  }

  /// Registers a waiting request and starts a fetch unless one is scheduled.
  func wait(_ waiter: CacheWaiter<Reply>) {
    let startsFetch = state.withLock { state in
      state.waiters[ObjectIdentifier(waiter)] = waiter
      // A request without any response does not wait for the backoff to end.
      let isNeeded = !state.core.isFetching && (mode == .fetched || state.core.answer == nil)
      if isNeeded { state.core.isFetching = true }
      return isNeeded
    }
    // Uses the token of this request, not of the first one.
    if startsFetch { fetchNow(on: waiter.loop, waiter.fetch) }
  }

  func forget(_ waiter: CacheWaiter<Reply>) {
    state.withLock { _ = $0.waiters.removeValue(forKey: ObjectIdentifier(waiter)) }
  }

  /// The cached response, for a request whose wait has timed out.
  func current() -> Answer<Reply>? { state.withLock { $0.core.answer } }

  // MARK: fetching

  private func fetchNow(on loop: any EventLoop, _ fetch: CacheFetch<Reply>) {
    let position: ReadPosition? = state.withLock { state in
      state.pause?.cancel()
      state.pause = nil
      if state.isOver { return nil }
      return mode == .followed ? state.core.answer?.position ?? .start : .start
    }
    guard let position else { return }
    let pending = fetch(position, loop) { [weak self] result in self?.fetched(result, after: position.index) }
    let isOver = state.withLock { state in
      if let pending, state.core.isFetching, state.pending == nil { state.pending = pending }
      return state.isOver
    }
    if isOver { pending?.cancel() }
  }

  private func fetched(_ result: Result<Answer<Reply>, ServerError>, after minIndex: UInt64) {
    let now = settings.now()
    switch result {
    case .success(let answer):
      CacheMetrics.fetched(changed: answer.index != minIndex).increment()
      let waiters = state.withLock { state in
        state.core.isFetching = false
        state.pending = nil
        if keeps(answer.value), answer.lastGoodAge == nil { state.core.succeeded(answer, now: now) }
        // After a restore the index may be lower. Then all requests are answered.
        let hasGoneBack = answer.index < minIndex
        return remove(&state) { mode == .fetched || hasGoneBack || $0.accepts(answer.index) }
      }
      for waiter in waiters { waiter.finish(.success(CachedAnswer(answer: answer, age: nil))) }
      if mode == .followed { scheduleRefresh(after: state.withLock { delay(&$0, now: now) }) }
    case .failure(let error):
      CacheMetrics.failed.increment()
      let (waiters, pause) = state.withLock { state in
        state.core.isFetching = false
        state.pending = nil
        if error.isRefusal { state.core.refused() }
        let pause = state.core.failed(now: now)
        // Blocking requests with an existing response keep waiting.
        let endsWaiting = mode == .fetched || state.core.answer == nil
        return (remove(&state) { _ in endsWaiting }, pause)
      }
      for waiter in waiters { fail(waiter, error, now: now) }
      if mode == .followed, current() != nil { scheduleRefresh(after: pause) }
    }
  }

  private func fail(_ waiter: CacheWaiter<Reply>, _ error: ServerError, now: UInt64) {
    let fallback = state.withLock { $0.core.fallback(mode, waiter.freshness, now: now) }
    waiter.finish(fallback.map { .success($0) } ?? .failure(error))
  }

  private func remove(_ state: inout State, _ condition: (CacheWaiter<Reply>) -> Bool) -> [CacheWaiter<Reply>] {
    let chosen = state.waiters.values.filter(condition)
    for waiter in chosen { state.waiters[ObjectIdentifier(waiter)] = nil }
    return chosen
  }

  private func delay(_ state: inout State, now: UInt64) -> UInt64 {
    let rate = settings.rate
    return state.allowance.take(rate: rate.perSecond, burst: rate.burst, now: now)
  }

  /// Schedules the next refresh in a new event loop tick: immediate responses would otherwise recurse.
  private func scheduleRefresh(after nanoseconds: UInt64) {
    let task = loop.scheduleTask(in: .nanoseconds(Int64(clamping: nanoseconds))) { [weak self] in
      guard let self else { return }
      let isFree = state.withLock { state in
        defer { state.core.isFetching = true }
        return !state.core.isFetching
      }
      if isFree { fetchNow(on: loop, fetch) }
    }
    let isOver = state.withLock { state in
      state.pause?.cancel()
      state.pause = task
      return state.isOver
    }
    if isOver { task.cancel() }
  }

  func resume() {
    let isBackingOff = state.withLock { $0.core.failures > 0 && $0.core.answer != nil }
    if mode == .followed, isBackingOff { scheduleRefresh(after: 0) }
  }

  func end() {
    let (pending, pause) = state.withLock { state in
      state.isOver = true
      defer {
        state.pending = nil
        state.pause = nil
      }
      return (state.pending, state.pause)
    }
    pending?.cancel()
    pause?.cancel()
  }
}

/// A request that waits for a response.
final class CacheWaiter<Reply: Sendable>: PendingQuery {
  package typealias Completion = @Sendable (Result<CachedAnswer<Reply>, ServerError>) -> Void

  private struct State {
    var completion: Completion?
    var deadline: Scheduled<Void>?
    /// The wait has timed out: any response will do.
    var isOverdue = false
  }

  let loop: any EventLoop
  private let minIndex: UInt64
  let freshness: CacheFreshness
  let fetch: CacheFetch<Reply>
  private let entry: CacheEntry<Reply>
  private let state: Mutex<State>

  init(
    _ entry: CacheEntry<Reply>, minIndex: UInt64, _ freshness: CacheFreshness, on loop: any EventLoop,
    fetch: @escaping CacheFetch<Reply>, completion: @escaping Completion
  ) {
    self.entry = entry
    self.minIndex = minIndex
    self.freshness = freshness
    self.loop = loop
    self.fetch = fetch
    state = Mutex(State(completion: completion))
  }

  /// Starts to wait. A blocking request returns the current response after `limit`.
  func start(atMost limit: TimeAmount) {
    entry.wait(self)
    guard minIndex > 0 else { return }
    let deadline = loop.scheduleTask(in: limit) { self.deadlineReached() }
    let isLate = state.withLock { state in
      if state.completion != nil { state.deadline = deadline }
      return state.completion == nil
    }
    if isLate { deadline.cancel() }
  }

  private func deadlineReached() {
    state.withLock { $0.isOverdue = true }
    // Without a response, the current fetch completes the request.
    guard let answer = entry.current() else { return }
    entry.forget(self)
    finish(.success(CachedAnswer(answer: answer, age: nil)))
  }

  /// Whether a response with this index completes the request.
  func accepts(_ index: UInt64) -> Bool { index > minIndex || state.withLock { $0.isOverdue } }

  func finish(_ result: Result<CachedAnswer<Reply>, ServerError>) {
    let completion = take()
    guard let completion else { return }
    if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
  }

  private func take() -> Completion? {
    let (completion, deadline) = state.withLock { state in
      defer { state = State() }
      return (state.completion, state.deadline)
    }
    deadline?.cancel()
    return completion
  }

  func cancel() {
    _ = take()
    entry.forget(self)
  }
}
