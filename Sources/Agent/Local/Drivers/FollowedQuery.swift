import NIOCore
import ProconsulKernel
import Synchronization

/// Repeats a blocking query, and reports every change of its result.
final class FollowedQuery<Query: ReadQuery>: PendingQuery {
  private struct Progress {
    var index: UInt64 = 0
    var failures = 0
    var pending: (any PendingQuery)?
    var isCancelled = false
  }

  let query: Query
  private let backend: any Backend
  private let loop: any EventLoop
  private let token: @Sendable () -> String
  private let take: @Sendable (Answer<Query.Reply>, _ done: @escaping @Sendable (Bool) -> Void) -> Void
  private let progress = Mutex(Progress())

  /// - Parameters:
  ///   - token: read before every query.
  ///   - take: receives each response on `loop`. The next query starts once it has called its second argument; false
  ///     repeats the query after a delay.
  init(
    _ query: Query, backend: any Backend, on loop: any EventLoop, token: @escaping @Sendable () -> String,
    take: @escaping @Sendable (Answer<Query.Reply>, _ done: @escaping @Sendable (Bool) -> Void) -> Void
  ) {
    self.query = query
    self.backend = backend
    self.loop = loop
    self.token = token
    self.take = take
  }

  /// Never queries in the same turn of the event loop: responses from memory would recurse.
  func start() { loop.execute { self.ask() } }

  func cancel() {
    let pending = progress.withLock { progress in
      defer { progress.pending = nil }
      progress.isCancelled = true
      return progress.pending
    }
    pending?.cancel()
  }

  private func ask() {
    let (index, failures, isCancelled) = progress.withLock { ($0.index, $0.failures, $0.isCancelled) }
    if isCancelled { return }
    var options = QueryOptions(token: token())
    // Read from the leader first if possible: another server could still be behind what the caller has seen.
    options.consistency = index == 0 && failures == 0 ? .leaseBased : .stale
    options.minIndex = index
    options.maxTime = BlockingTime.maximumWait
    let pending = backend.query(query, options, on: loop) { [self] result in
      guard case .success(let answer) = result else { return retry() }
      take(answer) { [self] isDone in if isDone { proceed(after: answer.index) } else { retry() } }
    }
    let isOver = progress.withLock { progress in
      progress.pending = progress.isCancelled ? nil : pending
      return progress.isCancelled
    }
    if isOver { pending?.cancel() }
  }

  private func proceed(after index: UInt64) {
    progress.withLock { progress in
      // An index that went backwards means that the servers lost their state.
      progress.index = index < progress.index ? 0 : index
      progress.failures = 0
    }
    start()
  }

  private func retry() {
    let failures = progress.withLock { progress in
      progress.index = 0
      progress.failures = min(progress.failures + 1, 10)
      return progress.failures
    }
    // Back off from one second up to a minute.
    loop.scheduleTask(in: .seconds(min(1 << Int64(failures - 1), 60))) { self.ask() }
  }
}
