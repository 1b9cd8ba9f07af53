import Model
import NIOCore
import ProconsulACL
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry
import Synchronization

/// A blocking query: evaluated once, and again whenever one of its watch points changes, until its index exceeds
/// `minIndex` or the wait times out.
///
/// Everything runs on the event loop of the request, so a waiting connection costs only one timer and one watch.
///
/// Unchecked: other threads only wake or cancel it. A separate object in a `NIOLoopBound` would cost each query a
/// second allocation and 410 instructions.
final class BlockingQuery<Query: ReadQuery>: PendingQuery, @unchecked Sendable {
  private let query: Query
  private let scope: Scope
  private let store: StateStore
  private let minIndex: UInt64
  /// See `QueryOptions.heldAccessIndex`.
  private let heldAccessIndex: UInt64?
  /// The permissions of the request; nil without ACLs.
  private let access: RequestAuthorization?
  /// The identity of the permissions when the query started.
  private var initialIdentity: RulesIdentity?
  private let loop: any EventLoop
  /// Schedules the evaluations after a wake-up. If nil, the query is evaluated again as soon as it is woken.
  private let turns: LoopTurns?
  private var completion: (@Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void)?
  private var watch: StateWatch?
  private var deadline: WaitTimer?

  init(
    _ query: Query, in scope: Scope, store: StateStore, minIndex: UInt64, heldAccessIndex: UInt64? = nil,
    access: RequestAuthorization? = nil, turns: LoopTurns? = nil, on loop: any EventLoop,
    completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) {
    self.query = query
    self.scope = scope
    self.store = store
    self.minIndex = minIndex
    self.heldAccessIndex = heldAccessIndex
    self.access = access
    self.turns = turns
    self.loop = loop
    self.completion = completion
  }

  /// Answers immediately or starts to wait.
  func start(timeout: TimeAmount) {
    evaluate()
    guard completion != nil else { return }
    ServerMetrics.blockingQueries.add(1)
    // Return when the token expires.
    let lifetime = access?.lifetime().map { TimeAmount.nanoseconds(max($0, 0) &+ 1_000_000) }
    deadline = WaitTimer(min(timeout, lifetime ?? timeout), on: loop) { [weak self] in self?.answerNow() }
  }

  private func evaluate() {
    while completion != nil {
      let snapshot = store.current
      let found: LimitedResult<Query.Reply>
      do throws(ServerError) {
        let reader = try access?.reader()
        found = try query.answer(snapshot, in: scope, for: reader)
        if max(found.result.index, 1) > minIndex || hasChanged(reader, in: snapshot) {
          return finish(found, of: snapshot)
        }
      } catch {
        return finish(.failure(error))
      }
      let points = access.map { found.result.watch + snapshot.accessWatch(of: $0.token) } ?? found.result.watch
      watch = store.register(points, seen: snapshot) { [weak self] restored in
        guard let self else { return }
        loop.execute { self.woken(restored: restored) }
      }
      if watch != nil { return }
    }
  }

  /// Whether the token's permissions have changed since the caller's last response, or since the query started.
  private func hasChanged(_ reader: Reader?, in snapshot: StateSnapshot) -> Bool {
    guard let reader, let identity = reader.identity else { return false }
    guard let initialIdentity else {
      initialIdentity = identity
      return snapshot.permissions(of: reader.token, mayDifferSince: heldAccessIndex ?? 0)
    }
    return initialIdentity != identity
  }

  private func woken(restored: Bool) {
    guard let queue = turns?.queue(of: loop), !queue.admitsNow() else { return watchFired(restored: restored) }
    queue.add { self.watchFired(restored: restored) }
  }

  private func watchFired(restored: Bool) {
    watch = nil
    // After a restore the index may be lower, so the current result is returned.
    if restored { answerNow() } else { evaluate() }
  }

  private func answerNow() {
    guard completion != nil else { return }
    let snapshot = store.current
    do throws(ServerError) {
      finish(try query.answer(snapshot, in: scope, for: try access?.reader()), of: snapshot)
    } catch {
      finish(.failure(error))
    }
  }

  /// - Parameter snapshot: the state from before the token was resolved, so that its access index is not ahead of the
  ///   permissions.
  private func finish(_ found: LimitedResult<Query.Reply>, of snapshot: StateSnapshot) {
    query.count(found.result.value)
    var answer = Answer(found)
    if heldAccessIndex != nil { answer.accessIndex = snapshot.accessIndex }
    finish(.success(answer))
  }

  private func finish(_ result: Result<Answer<Query.Reply>, ServerError>) {
    let completion = completion
    stop()
    completion?(result)
  }

  private func stop() {
    completion = nil
    if let deadline {
      deadline.cancel()
      ServerMetrics.blockingQueries.add(-1)
    }
    deadline = nil
    if let watch { store.cancel(watch) }
    watch = nil
  }

  func cancel() {
    if loop.inEventLoop { stop() } else { loop.execute { self.stop() } }
  }
}
