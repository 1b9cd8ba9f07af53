import Basics
import Model
import NIOCore
import Synchronization

/// Repeats a blocking query until it is cancelled, and reports each result.
package final class RepeatedQuery<Query: ReadQuery>: PendingQuery {
  /// Receives a response on the event loop. The next query starts once it has called `done`; false retries after a delay.
  package typealias Receiver = @Sendable (Answer<Query.Reply>, _ done: @escaping @Sendable (Bool) -> Void) -> Void

  private struct RepeatState {
    var position: ReadPosition
    var failures = 0
    var pending: (any PendingQuery)?
    var isCancelled = false
  }

  package let query: Query
  private let scope: Scope
  private let backend: any Backend
  private let loop: any EventLoop
  private let beginsAtLeader: Bool
  private let backoff: Backoff
  private let token: @Sendable () -> String
  private let take: Receiver
  private let progress: Mutex<RepeatState>

  /// - Parameters:
  ///   - index: that of a result which the caller has already.
  ///   - beginsAtLeader: whether the first read goes to the leader, since another server could be behind what the caller has
  ///     seen. All other reads are stale reads.
  ///   - token: read before every query.
  package init(
    _ query: Query, in scope: Scope, after index: UInt64 = 0, backend: any Backend, on loop: any EventLoop,
    beginsAtLeader: Bool = true,
    backoff: Backoff = Backoff(from: .seconds(1), upTo: .seconds(60)), token: @escaping @Sendable () -> String = { "" },
    take: @escaping Receiver
  ) {
    self.query = query
    self.scope = scope
    self.backend = backend
    self.loop = loop
    self.beginsAtLeader = beginsAtLeader
    self.backoff = backoff
    self.token = token
    self.take = take
    progress = Mutex(RepeatState(position: ReadPosition(index: index, accessIndex: 0)))
  }

  /// Never queries in the same turn of the event loop: responses from memory would recurse.
  package func start() { loop.execute { self.ask() } }

  package func cancel() {
    let pending = progress.withLock { progress in
      defer { progress.pending = nil }
      progress.isCancelled = true
      return progress.pending
    }
    pending?.cancel()
  }

  private var isCancelled: Bool { progress.withLock { $0.isCancelled } }

  private func ask() {
    if isCancelled { return }
    let (position, failures) = progress.withLock { ($0.position, $0.failures) }
    var options = QueryOptions(in: scope)
    options.token = token()
    options.consistency = beginsAtLeader && position.index == 0 && failures == 0 ? .leaseBased : .stale
    options.follow(after: position)
    let pending = backend.query(query, options, on: loop) { [self] result in
      guard case .success(let answer) = result else { return retry() }
      take(answer) { [self] isDone in if isDone { proceed(after: answer.position) } else { retry() } }
    }
    let isOver = progress.withLock { progress in
      progress.pending = progress.isCancelled ? nil : pending
      return progress.isCancelled
    }
    if isOver { pending?.cancel() }
  }

  private func proceed(after position: ReadPosition) {
    if isCancelled { return }
    progress.withLock { progress in
      // An index that went backwards means that the servers lost their state.
      progress.position = position.index < progress.position.index ? .start : position
      progress.failures = 0
    }
    start()
  }

  private func retry() {
    if isCancelled { return }
    let failures = progress.withLock { progress in
      progress.position = .start
      progress.failures += 1
      return progress.failures
    }
    loop.scheduleTask(in: TimeAmount(backoff.delay(after: failures))) { self.ask() }
  }
}
