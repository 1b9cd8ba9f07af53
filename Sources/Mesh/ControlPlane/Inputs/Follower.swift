import Model
import NIOCore
import ProconsulKernel
import Synchronization

/// What is made from answers, and made anew when one of them changes.
protocol Dependent: AnyObject, Sendable {
  func inputChanged()
}

/// A follower of any type of answer.
protocol AnyFollower: AnyObject, Sendable {
  /// What is asked, for people.
  var subject: String { get }
  var isNeeded: Bool { get }
  /// How often it was read.
  var reads: Int { get }
  func begin()
  func end()
  func release(_ dependent: any Dependent)
}

/// Keeps the latest answer to one question, for all who depend on it.
final class Follower<Reply: Sendable>: AnyFollower {
  /// Asks once; with an index it waits until the answer has a later one.
  typealias Question =
    @Sendable (
      _ minIndex: UInt64, _ loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
    ) -> (any PendingQuery)?

  private struct State {
    var answer: Answer<Reply>?
    /// Whether there was an answer, be it a refusal.
    var isAnswered = false
    var dependents: [ObjectIdentifier: any Dependent] = [:]
    var pending: (any PendingQuery)?
    /// When the pending question is answered at the latest, if nothing changes.
    var dueAt = NIODeadline.distantPast
    var pause: Scheduled<Void>?
    var failures = 0
    var reads = 0
    var isOver = false
  }

  /// For questions that cannot wait for a change, and for those that are refused.
  private static var interval: TimeAmount { .seconds(10) }
  private static var pauseMin: Int64 { 250 }
  private static var pauseMax: Int64 { 60_000 }

  let subject: String
  private let loop: any EventLoop
  private let waits: Bool
  private let question: Question
  private let state = Mutex(State())

  /// - Parameter waits: whether the question can wait for a change.
  init(_ subject: String, on loop: any EventLoop, waits: Bool, _ question: @escaping Question) {
    self.subject = subject
    self.loop = loop
    self.waits = waits
    self.question = question
  }

  // MARK: Readers

  /// The latest answer, and whether there was any. From now on, `dependent` hears of changes.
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

  // MARK: Asking

  func begin() { loop.execute { self.ask() } }

  func end() {
    let (pending, pause) = state.withLock { state in
      state.isOver = true
      state.dependents = [:]
      defer { (state.pending, state.pause) = (nil, nil) }
      return (state.pending, state.pause)
    }
    pending?.cancel()
    pause?.cancel()
  }

  private func ask() {
    let minIndex: UInt64? = state.withLock { state in
      state.pause = nil
      state.dueAt = loop.now + .nanoseconds(BlockingTime.maximumWait.nanoseconds)
      return state.isOver ? nil : waits ? state.answer?.index ?? 0 : 0
    }
    guard let minIndex else { return }
    let pending = question(minIndex, loop) { [weak self] in self?.received($0) }
    let isOver = state.withLock { state in
      // An answer from memory comes before the question returns, and then the next one is due already.
      if !state.isOver, state.pause == nil { state.pending = pending }
      return state.isOver
    }
    if isOver { pending?.cancel() }
  }

  private func received(_ result: Result<Answer<Reply>, ServerError>) {
    let (dependents, pause) = state.withLock { state -> ([any Dependent], TimeAmount) in
      state.pending = nil
      switch result {
      case .success(let answer):
        let isLater = answer.index != state.answer?.index
        // An answer that comes early has changed, too: the token has other rights.
        let isNew = isLater || !waits || loop.now < state.dueAt
        state.answer = answer
        state.isAnswered = true
        state.failures = 0
        return (isNew ? Array(state.dependents.values) : [], !waits ? Self.interval : isLater ? .zero : .seconds(1))
      case .failure(.denied), .failure(.permissionDenied):
        let isNew = !state.isAnswered || state.answer != nil
        state.answer = nil
        state.isAnswered = true
        return (isNew ? Array(state.dependents.values) : [], Self.interval)
      case .failure:
        // Also without a token: the streams of its proxies end soon, and Envoy keeps what it has.
        state.failures = min(state.failures + 1, 10)
        let pause = min(Self.pauseMin << Int64(state.failures - 1), Self.pauseMax)
        return ([], .milliseconds(.random(in: pause / 2...pause)))
      }
    }
    for dependent in dependents { dependent.inputChanged() }
    askAgain(in: pause)
  }

  /// In another turn of the event loop: answers from memory would recurse.
  private func askAgain(in pause: TimeAmount) {
    let task = loop.scheduleTask(in: pause) { [weak self] in
      self?.ask()
      return
    }
    let isOver = state.withLock { state in
      if !state.isOver { state.pause = task }
      return state.isOver
    }
    if isOver { task.cancel() }
  }
}
