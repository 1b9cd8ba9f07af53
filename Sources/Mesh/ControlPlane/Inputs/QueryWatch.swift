import Basics
import Model
import NIOCore
import ProconsulKernel
import Synchronization

/// Something computed from query results, which must be recomputed when one changes.
protocol Dependent: AnyObject, Sendable {
  func inputChanged()
}

/// A watch of any result type.
protocol AnyQueryWatch: AnyObject, Sendable {
  /// The name of the query, for status output.
  var subject: String { get }
  var isNeeded: Bool { get }
  /// The number of reads so far.
  var reads: Int { get }
  func begin()
  func end()
  func release(_ dependent: any Dependent)
}

/// Keeps the latest result of one query for all its dependents.
final class QueryWatch<Reply: Sendable>: AnyQueryWatch {
  /// Runs the query once. It blocks until the result has moved past the position.
  typealias Fetch =
    @Sendable (
      _ position: ReadPosition, _ loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
    ) -> (any PendingQuery)?

  private struct State {
    var answer: Answer<Reply>?
    /// Whether the query has returned, even if only with a permission error.
    var isAnswered = false
    var dependents: [ObjectIdentifier: any Dependent] = [:]
    var pending: (any PendingQuery)?
    /// When the pending query times out if nothing changes.
    var dueAt = NIODeadline.distantPast
    var pause: Scheduled<Void>?
    var failures = 0
    var reads = 0
    var isStopped = false
  }

  /// The polling interval for queries that cannot block or are denied.
  private static var interval: TimeAmount { .seconds(10) }
  private static var backoff: Backoff { Backoff(from: .milliseconds(250), upTo: .seconds(60)) }

  let subject: String
  private let loop: any EventLoop
  private let waits: Bool
  private let fetch: Fetch
  private let state = Mutex(State())

  /// - Parameter waits: whether the query can block.
  init(_ subject: String, on loop: any EventLoop, waits: Bool, _ fetch: @escaping Fetch) {
    self.subject = subject
    self.loop = loop
    self.waits = waits
    self.fetch = fetch
  }

  // MARK: Readers

  /// The latest result, and whether the query has returned. Subscribes `dependent` to changes.
  func read(for dependent: any Dependent) -> (reply: Reply?, isAnswered: Bool) {
    state.withLock { state in
      state.dependents[ObjectIdentifier(dependent)] = dependent
      state.reads += 1
      return (state.answer?.value, state.isAnswered)
    }
  }

  func release(_ dependent: any Dependent) {
    state.withLock { $0.dependents[ObjectIdentifier(dependent)] = nil }
  }

  var isNeeded: Bool { state.withLock { !$0.dependents.isEmpty } }
  var reads: Int { state.withLock { $0.reads } }
  var isFailing: Bool { state.withLock { $0.failures > 0 } }

  // MARK: Querying

  func begin() { loop.execute { self.runQuery() } }

  func end() {
    let (pending, pause) = state.withLock { state in
      state.isStopped = true
      state.dependents = [:]
      defer {
        state.pending = nil
        state.pause = nil
      }
      return (state.pending, state.pause)
    }
    pending?.cancel()
    pause?.cancel()
  }

  private func runQuery() {
    let position: ReadPosition? = state.withLock { state in
      state.pause = nil
      state.dueAt = loop.now + .nanoseconds(BlockingTime.waitMax.nanoseconds)
      if state.isStopped { return nil }
      return waits ? state.answer?.position ?? .start : .start
    }
    guard let position else { return }
    let pending = fetch(position, loop) { [weak self] in self?.received($0) }
    let isStopped = state.withLock { state in
      // A cached result completes before the query returns, in which case the next query is already scheduled.
      if !state.isStopped, state.pause == nil { state.pending = pending }
      return state.isStopped
    }
    if isStopped { pending?.cancel() }
  }

  private func received(_ result: Result<Answer<Reply>, ServerError>) {
    let (dependents, pause) = state.withLock { state -> ([any Dependent], TimeAmount) in
      state.pending = nil
      switch result {
      case .success(let answer):
        let isLater = answer.position != state.answer?.position
        // An early return with the same index is a change too: the token's permissions are different.
        let mayBeNew = isLater || !waits || loop.now < state.dueAt
        // Many results share an index, so a later one need not mean another value.
        let isNew = mayBeNew && state.answer.map { Self.isSame($0.value, answer.value) } != true
        state.answer = answer
        state.isAnswered = true
        state.failures = 0
        let dependents = isNew ? Array(state.dependents.values) : []
        guard waits else { return (dependents, Self.interval) }
        return (dependents, isLater ? .zero : .seconds(1))
      case .failure(.denied), .failure(.permissionDenied):
        let isNew = !state.isAnswered || state.answer != nil
        state.answer = nil
        state.isAnswered = true
        return (isNew ? Array(state.dependents.values) : [], Self.interval)
      case .failure(.unknownEntryKind):
        // Servers of an older Consul have no entry of this kind.
        defer { state.isAnswered = true }
        return (state.isAnswered ? [] : Array(state.dependents.values), Self.interval)
      case .failure:
        // This includes a deleted token: its proxies' streams close soon, and Envoy keeps its configuration.
        state.failures += 1
        return ([], TimeAmount(Self.backoff.delay(after: state.failures, jitter: 0.5...1)))
      }
    }
    for dependent in dependents { dependent.inputChanged() }
    scheduleFetch(in: pause)
  }

  /// False for results that cannot be compared.
  private static func isSame(_ old: Reply, _ new: Reply) -> Bool {
    func equals<Value: Equatable>(_ type: Value.Type) -> Bool { old as? Value == new as? Value }
    guard let type = Reply.self as? any Equatable.Type else { return false }
    return equals(type)
  }

  /// Always scheduled on the event loop, since cached results would otherwise recurse.
  private func scheduleFetch(in pause: TimeAmount) {
    let task = loop.scheduleTask(in: pause) { [weak self] in
      self?.runQuery()
      return
    }
    let isStopped = state.withLock { state in
      if !state.isStopped { state.pause = task }
      return state.isStopped
    }
    if isStopped { task.cancel() }
  }
}
