import Model
import NIOCore
import ProconsulKernel
import Synchronization

/// A blocking read that has to hear when the servers leave or return. All calls may come from any thread.
protocol WaitingRead: AnyObject, Sendable {
  func serversLeft()
  func serversAnswered()
  func firstHandChanged()
}

/// What a guarded read completes with.
protocol ReadResult<Reply>: Sendable {
  associatedtype Reply: Sendable
  init(lastGood answer: Answer<Reply>)
}

extension Answer: ReadResult {
  init(lastGood answer: Answer<Reply>) { self = answer }
}

extension CachedAnswer: ReadResult {
  init(lastGood answer: Answer<Reply>) { self.init(answer: answer, age: answer.lastGoodAge) }
}

/// Not nested in the generic class, where each use would cost a lookup of its type.
private struct ReadState {
  var isOver = false
  var pending: (any PendingQuery)?
  var timer: NIOScheduledCallback?
  /// Counts the calls of `ask`, and when one is given up. Only the last one completes the read.
  var attempt = 0
  /// Whether it waits for the servers to return, and not for a call.
  var isParked = false
  /// Whether the answer that the caller holds differs from that of the servers.
  var wasCorrected = false
}

/// A read that may be stale. It asks the servers, and takes the last good answer if they fail, take too long or are known to be
/// away. A blocking read then waits here until they return, instead of failing and retrying.
final class GuardedRead<Query: ReadQuery, Value: ReadResult<Query.Reply>>: PendingQuery, WaitingRead,
  NIOScheduledCallbackHandler
{
  typealias Completion = @Sendable (Result<Value, ServerError>) -> Void
  typealias Ask = @Sendable (QueryOptions, _ completion: @escaping Completion) -> (any PendingQuery)?

  private let query: Query
  private let options: QueryOptions
  private let keeper: AnswerKeeper
  private let loop: any EventLoop
  private let ask: Ask
  /// Of a blocking read's wait.
  private let end: NIODeadline?
  private let state = Mutex(ReadState())
  /// Only the call that sets `isOver` touches it.
  nonisolated(unsafe) private var completion: Completion?

  init(
    _ query: Query, _ options: QueryOptions, _ keeper: AnswerKeeper, on loop: any EventLoop,
    _ completion: @escaping Completion, ask: @escaping Ask
  ) {
    self.query = query
    self.options = options
    self.keeper = keeper
    self.loop = loop
    self.ask = ask
    self.completion = completion
    end = options.minIndex > 0 ? loop.now + BlockingTime.timeout(options.maxTime) : nil
  }

  /// - Returns: nil if it has been answered.
  func start() -> (any PendingQuery)? {
    if !keeper.isOutage || !takeLastGood() { askServers(options) }
    guard state.withLock({ !$0.isOver }) else { return nil }
    if end == nil { return self }
    keeper.add(self)
    // It may have ended on another thread meanwhile.
    if state.withLock({ $0.isOver }) { keeper.remove(self) }
    return self
  }

  // MARK: The servers

  private func askServers(_ options: QueryOptions) {
    let attempt = state.withLock { state in
      state.attempt += 1
      state.isParked = false
      return state.attempt
    }
    let pending = ask(options) { self.received($0, attempt: attempt) }
    let isWaiting = state.withLock { state in
      guard !state.isOver, state.attempt == attempt else { return false }
      state.pending = pending
      return true
    }
    if isWaiting, options.minIndex == 0 { setTimer(loop.now + LastGood.patience) }
  }

  private func received(_ result: Result<Value, ServerError>, attempt: Int) {
    guard state.withLock({ !$0.isOver && $0.attempt == attempt }) else { return }
    // A stream reports its instances, but not that it was refused.
    if case .failure(let error) = result, error.isRefusal { keeper.record(.failure(error), of: query, options) }
    if case .failure(let error) = result, error.meansNoServerAnswers {
      keeper.suspectOutage()
      if mayTakeLastGood || error == .noServers, takeLastGood() { return }
      keeper.missed()
    }
    finish(result)
  }

  /// The servers of another datacenter may be slow or away while those of this one are well.
  private var mayTakeLastGood: Bool { keeper.isOutage || keeper.isOwn(options.datacenter) }

  /// Gives up the call at the servers, if there is one.
  private func leaveServers(toPark: Bool) {
    let pending = state.withLock { state in
      state.attempt += 1
      state.isParked = toPark
      return state.pending.take()
    }
    pending?.cancel()
  }

  // MARK: The last good answer

  /// - Returns: false if there is none.
  private func takeLastGood() -> Bool {
    guard let found = keeper.find(query, options) else { return false }
    guard let end, case .answer(let answer) = found.outcome, answer.index <= options.minIndex else {
      serve(found.outcome)
      return true
    }
    leaveServers(toPark: true)
    state.withLock { $0.wasCorrected = found.isCorrected }
    setTimer(end)
    return true
  }

  /// Outside an outage the call goes on, and its answer is kept for the next read.
  private func serve(_ outcome: Outcome<Query.Reply>) {
    if keeper.isOutage { leaveServers(toPark: false) }
    keeper.served()
    switch outcome {
    case .answer(let answer): finish(.success(Value(lastGood: answer)))
    case .denial(let text): finish(.failure(.permissionDenied(text)))
    }
  }

  /// Answers a parked read, but never with less than its caller has seen.
  private func endWait() {
    switch keeper.find(query, options)?.outcome {
    case .answer(let answer) where answer.index >= options.minIndex: serve(.answer(answer))
    default: finish(.failure(.noServers))
    }
  }

  // MARK: Events

  func handleScheduledCallback(eventLoop: some EventLoop) {
    guard let isParked = state.withLock({ $0.isOver ? nil : $0.isParked }) else { return }
    if isParked { return endWait() }
    keeper.suspectOutage()
    if mayTakeLastGood, takeLastGood() { return }
    guard keeper.isOutage else { return setTimer(loop.now + LastGood.patience) }
    leaveServers(toPark: false)
    keeper.missed()
    finish(.failure(.noServers))
  }

  func serversLeft() {
    loop.execute { [self] in
      guard state.withLock({ !$0.isOver && !$0.isParked }), takeLastGood() else { return }
      firstHandChanged()
    }
  }

  /// It does not block again: the caller may hold a corrected answer, or an index from before a restore.
  func serversAnswered() {
    guard state.withLock({ $0.isParked }) else { return }
    loop.execute { [self] in
      guard state.withLock({ !$0.isOver && $0.isParked }) else { return }
      var immediate = options
      immediate.minIndex = 0
      askServers(immediate)
    }
  }

  func firstHandChanged() {
    loop.execute { [self] in
      guard let wasCorrected = state.withLock({ !$0.isOver && $0.isParked ? $0.wasCorrected : nil }),
        let found = keeper.find(query, options), found.isCorrected || wasCorrected
      else { return }
      endWait()
    }
  }

  // MARK: Ending

  private func setTimer(_ deadline: NIODeadline) {
    let timer = try? loop.scheduleCallback(at: deadline, handler: self)
    state.withLock { $0.isOver ? timer : exchange(&$0.timer, with: timer) }?.cancel()
  }

  /// - Returns: nothing if the read was over already.
  private func take() -> (completion: Completion?, pending: (any PendingQuery)?) {
    let last = state.withLock { exchange(&$0, with: ReadState(isOver: true)) }
    if last.isOver { return (nil, nil) }
    last.timer?.cancel()
    if end != nil { keeper.remove(self) }
    defer { completion = nil }
    return (completion, last.pending)
  }

  private func finish(_ result: Result<Value, ServerError>) {
    guard let completion = take().completion else { return }
    if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
  }

  func cancel() { take().pending?.cancel() }
}

extension ServerError {
  /// Whether no server has looked at the request. Errors of connections and streams have only their text.
  var meansNoServerAnswers: Bool {
    switch self {
    case .noServers, .noLeader: true
    case .rejected(let text):
      text.hasPrefix("rpc error getting client") || text.lowercased().hasPrefix("rpc error: code = unavailable")
    default: false
    }
  }
}
