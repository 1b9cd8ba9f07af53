import Model
import NIOCore
import ProconsulTelemetry
import Synchronization

/// One read on its way through the cache. It carries out the steps that `CacheEntryState` decides on.
final class CacheRead: PendingQuery {
  typealias Completion = @Sendable (UntypedResult) -> Void

  private struct State {
    var core: ReadState
    var completion: Completion?
    var call: (any PendingQuery)?
    /// The timeout of the current phase.
    var timer: WaitTimer?
    var isOver: Bool { completion == nil }
  }

  /// How long a read waits for the first result of an updater before it asks a server itself.
  private static let firstResultTimeout = TimeAmount.seconds(10)

  let loop: any EventLoop
  private let cache: AgentCache
  private let entry: CacheEntry
  /// The entry whose updater answers the read. All selections from a service share its stream.
  private let source: CacheEntry
  private let options: QueryOptions
  private let start: NIODeadline
  private let state: Mutex<State>
  private var context: CacheContext { cache.context }

  init(
    _ core: ReadState, _ options: QueryOptions, entry: CacheEntry, source: CacheEntry, in cache: AgentCache,
    on loop: any EventLoop, _ completion: @escaping Completion
  ) {
    self.cache = cache
    self.entry = entry
    self.source = source
    self.options = options
    self.loop = loop
    start = loop.now
    state = Mutex(State(core: core, completion: completion))
  }

  var isOver: Bool { state.withLock { $0.isOver } }

  /// Advances the read after an event. Must be called on `loop`.
  func take(_ event: ReadState.Event) {
    guard var read = state.withLock({ $0.isOver ? nil : $0.core }) else { return }
    let isNew = read.phase == .deciding
    let contact = context.contact
    read.take(event)
    read.dropOutdatedFailure(contact)
    let wantsLastGood = read.wantsLastGood(contact, isOwnDatacenter: entry.options.datacenter.isEmpty)
    let lastGood = wantsLastGood ? lastGood(for: read, contact) : nil
    if read.position.index > 0, read.fallback != .never, !contact.isLost { align(&read, contact) }
    let conditions = CacheEntryState.ReadConditions(
      contact: contact, leaderSilence: read.policy == .ask ? nil : context.servers.leaderSilence,
      now: isNew || read.policy == .ask ? start : loop.now)
    let (step, startsUpdater) = source.advance(self, &read, lastGood: lastGood, conditions)
    let outdatedTimer = state.withLock { state in
      let hasNewPhase = read.phase != state.core.phase
      state.core = read
      return hasNewPhase ? state.timer.take() : nil
    }
    outdatedTimer?.cancel()
    if source !== entry { entry.register(self, isWaiting: read.phase != .over) }
    if isNew, read.policy == .cache { CacheMetrics.lookup(isHit: read.phase == .over).increment() }
    perform(step, of: read, contact)
    if startsUpdater { source.startUpdater() }
    // If the contact changed just before the read was registered, nothing has woken the read.
    if read.phase != .over, contact != context.contact { take(.changed) }
  }

  private func perform(_ step: ReadState.Step, of read: ReadState, _ contact: ServerContact) {
    var skipsCorrection: Bool {
      read.fallback == .never || contact.isLost || (contact == .steady && !entry.hasRaisedIndex)
    }
    switch step {
    case .keepWaiting, .askServer, .askLeader:
      if contact.isLost, read.fallback == .whenInterrupted, read.minIndex == 0 { setTimer(LastGood.patience) }
      if case .askServer = step { ask(read, options.consistency, after: read.position) }
      if case .askLeader = step { ask(read, .leaseBased, after: .start) }
    case .waitForEntry, .waitOutOutage:
      state.withLock { $0.call.take() }?.cancel()
      if read.minIndex == 0, !contact.isLost { context.lastGood?.noteRead(isAnswered: false) }
      setTimer(read.minIndex > 0 ? BlockingTime.timeout(remainingWait) : Self.firstResultTimeout)
    case .answerFromEntry(let answer):
      if read.policy == .askUnlessStreamed { CacheMetrics.staleHit.increment() }
      finish(.success(skipsCorrection ? narrowed(answer) : entry.corrected(narrowed(answer), contact)))
    case .answerFromServer(let result):
      if contact.isLost, read.fallback != .never { CacheMetrics.missedLastGood.increment() }
      finish(skipsCorrection ? result : result.map { entry.corrected($0, contact) })
    case .answerLastGood(let result):
      CacheMetrics.servedLastGood.increment()
      finish(result)
    }
  }

  private func narrowed(_ answer: UntypedAnswer) -> UntypedAnswer {
    if source === entry { return answer }
    guard let part = entry.query.narrowed(answer: answer, isPermitted: { _ in false }) else {
      preconditionFailure("a stream determines the result of each query that names it")
    }
    return part
  }

  private func lastGood(for read: ReadState, _ contact: ServerContact) -> UntypedResult? {
    guard let cached = cache.lastGood(of: entry, on: loop) else { return nil }
    guard var answer = cached.answer else { return cached.result }
    let age = UInt64(clamping: context.time() - cached.confirmedAt)
    answer.knownLeader = false
    answer.isStreamed = false
    answer.lastContactMilliseconds = min(age, .max / 1000) * 1000
    answer.lastGoodAge = age
    answer.cacheAge = age
    let isFollowed = read.policy == .cache && entry.query.canBlock
    return read.accepts(lastGood: answer, isFollowed: isFollowed) ? .success(entry.corrected(answer, contact)) : nil
  }

  /// Translates the caller's index into the servers' index, if the entry reports raised indexes.
  private func align(_ read: inout ReadState, _ contact: ServerContact) {
    guard contact != .steady || entry.hasRaisedIndex else { return }
    let update = read.policy == .ask ? nil : source.latestUpdate.map(narrowed)
    guard let known = update ?? entry.last?.answer else {
      if entry.hasRaisedIndex { read.position = .start }
      return
    }
    let raised = entry.corrected(known, contact).index
    if entry.hasRaisedIndex { read.align(raised: raised, original: known.index) }
  }

  private var remainingWait: GoDuration { BlockingTime.remaining(of: options.maxTime, after: loop.now - start) }

  private func ask(_ read: ReadState, _ consistency: QueryOptions.Consistency, after position: ReadPosition) {
    var options = options
    options.consistency = consistency
    options.minIndex = position.index
    options.lastReply = entry.lastReply
    if position.index > 0 { options.maxTime = remainingWait } else { context.lastGood?.noteRead(isAnswered: false) }
    let pending = entry.query.ask(context.servers, options, on: loop) { [self, call = read.call] result in
      context.lastGood?.noteRead(isAnswered: true)
      guard context.needsSurvey(after: result.error) else { return received(result, call: call) }
      context.lastGood?.afterSurvey { [self] in loop.execute { self.received(result, call: call) } }
    }
    let unneededCall = state.withLock { state in
      // A result from memory has finished the read already.
      if state.isOver { return pending }
      return exchange(&state.call, with: pending)
    }
    unneededCall?.cancel()
  }

  private func received(_ result: UntypedResult, call: Int) {
    state.withLock { if $0.core.call == call { $0.call = nil } }
    if !context.contact.isLost { entry.record(result) }
    take(.serverAnswered(result, call: call))
  }

  /// Starts the timeout of the current phase, unless it is already running.
  private func setTimer(_ delay: @autoclosure () -> TimeAmount) {
    state.withLock { state in
      guard !state.isOver, state.timer == nil else { return }
      state.timer = WaitTimer(delay(), on: loop) { self.take(.timedOut) }
    }
  }

  private func finish(_ result: UntypedResult) {
    if let completion = stop() { completion(result) }
  }

  /// Cancels the call and the timer. Returns the completion handler, unless the read was over already.
  private func stop() -> Completion? {
    let (completion, call, timer) = state.withLock { ($0.completion.take(), $0.call.take(), $0.timer.take()) }
    call?.cancel()
    timer?.cancel()
    return completion
  }

  func cancel() {
    guard loop.inEventLoop else { return loop.execute { self.cancel() } }
    guard stop() != nil else { return }
    entry.register(self, isWaiting: false)
    source.register(self, isWaiting: false)
  }
}
