import Basics
import Model
import NIOCore
import ProconsulTelemetry
import Synchronization

/// The result of one query for one token. It runs the updater that `CacheEntryState` asks for (a stream, a series of
/// blocking queries, or a single call), and wakes the reads that wait.
package final class CacheEntry: SweptEntry {
  private struct State {
    var core: CacheEntryState
    var reads: [ObjectIdentifier: CacheRead] = [:]
    var allowance: TokenBucket?
    var stream: (any EventStream)?
    var pending: (any PendingQuery)?
    /// The events that wait for a survey of the servers, and the events queued behind them.
    var delayed: [(event: CacheUpdate, attempt: Int)] = []
    /// Whether `core.last` may differ from the archived result, even if only in its confirmation time.
    var isUnsaved = false
    /// The `version` of the archived result.
    var savedVersion: UInt64?
    /// For a query that cannot block: the fingerprint of the result, and the ten seconds in which it was taken.
    var fingerprint: (value: UInt64, period: Int)?
  }

  package let query: any CacheQuery
  /// The token, the namespace and the datacenter, which is "" for the agent's own.
  package let options: QueryOptions
  let lastReply = LastReply()
  private let context: CacheContext
  /// The event loop that runs the updater: the loop of the entry's first read.
  private let loop: any EventLoop
  private let state: Mutex<State>

  init(_ query: any CacheQuery, _ key: CacheKey, _ context: CacheContext, on loop: any EventLoop) {
    var options = QueryOptions(in: key.scope)
    options.datacenter = key.datacenter
    options.token = key.token
    options.consistency = .stale
    self.query = query
    self.options = options
    self.context = context
    self.loop = loop
    state = Mutex(State(core: CacheEntryState(canBlock: query.canBlock)))
    if let index = context.lastGood?.savedRaisedIndex(of: self) { state.withLock { $0.core.raisedIndex.value = index } }
  }

  /// Cancels the updater, which a read may have started just after the entry left the table.
  deinit { state.withLock { $0.pending }?.cancel() }

  /// How long to keep the entry. Streams expire early because they cost server memory. Entries without an updater
  /// expire early because the archive already has their result.
  package var standing: EntryStanding {
    state.withLock { state in
      if !state.reads.isEmpty || state.core.isListed { return .inDemand }
      if state.core.updater == .none { return state.core.last == nil ? .empty : .expiring(after: .minutes(1)) }
      return state.core.updater == .stream ? .expiring(after: .minutes(20)) : .ordinary
    }
  }

  package var isListed: Bool { state.withLock { $0.core.isListed } }
  package var last: CachedResult? { state.withLock { $0.core.last } }
  var latestUpdate: UntypedAnswer? { state.withLock { $0.core.latestUpdate } }
  /// Whether the entry only stores a result for an outage.
  var isDormant: Bool { state.withLock { $0.reads.isEmpty && $0.core.updater == .none } }
  var hasRaisedIndex: Bool { state.withLock { $0.core.raisedIndex.value > 0 } }

  // MARK: Reads

  /// Advances a read. A read that has to wait is registered under the same lock, so that it misses no change.
  func advance(
    _ read: CacheRead, _ progress: inout ReadState, lastGood: UntypedResult?,
    _ conditions: CacheEntryState.ReadConditions
  ) -> (step: ReadState.Step, startsUpdater: Bool) {
    state.withLock { state in
      defer { state.reads[ObjectIdentifier(read)] = progress.phase == .over ? nil : read }
      return state.core.advance(&progress, lastGood: lastGood, conditions)
    }
  }

  func register(_ read: CacheRead, isWaiting: Bool) {
    state.withLock { $0.reads[ObjectIdentifier(read)] = isWaiting ? read : nil }
  }

  package func wakeReads() { tellReads(.changed) }

  /// Passes an event to all waiting reads. There may be thousands, so they take turns with the other work of their
  /// loops.
  private func tellReads(_ event: ReadState.Event) {
    let reads = state.withLock { Array($0.reads.values) }
    for group in Dictionary(grouping: reads, by: { ObjectIdentifier($0.loop) }).values {
      let loop = group[0].loop
      let tell: @Sendable () -> Void = { [turns = context.turns] in
        let queue = turns.queue(of: loop)
        for read in group { queue.run { read.take(event) } }
      }
      if loop.inEventLoop { tell() } else { loop.execute(tell) }
    }
  }

  /// The result as callers get it: corrected with the agent's local knowledge, and with an index that rises on each
  /// change.
  func corrected(_ answer: UntypedAnswer, _ contact: ServerContact) -> UntypedAnswer {
    guard contact != .steady || hasRaisedIndex, options.datacenter.isEmpty, let lastGood = context.lastGood else {
      return answer
    }
    let knowledge = contact == .steady ? nil : lastGood.localKnowledge(for: options)
    let corrected = knowledge.flatMap { query.corrected(answer: answer, by: $0) }
    var result = corrected ?? answer
    guard query.canBlock else { return result }
    var origin = RaisedIndex.Origin(position: answer.position, isFiltered: answer.isFiltered)
    if corrected != nil { origin.knowledgeVersion = knowledge?.version }
    let hasRisen = state.withLock { state in
      let before = state.core.raisedIndex.value
      let highest = max(state.core.last?.answer?.index ?? 0, state.core.latestUpdate?.index ?? 0)
      result.index = state.core.raisedIndex.index(of: origin, highest: highest) { query.stored(result).hashValue }
      return state.core.raisedIndex.value > before
    }
    if hasRisen { lastGood.save(raisedIndex: result.index, of: self) }
    return result
  }

  // MARK: The archive

  /// Records a server's response to a read.
  func record(_ result: UntypedResult) {
    if case .failure(.tokenNotFound) = result { context.tokenNotFound(options.token, in: options.datacenter) }
    let time = context.time()
    update { $0.core.record(result, at: time) }
  }

  /// Changes the state, and archives the result immediately if its version is new. Other changes wait for `save`.
  private func update(_ body: (inout State) -> Void) {
    let changed = state.withLock { state -> (CachedResult, CachedResult.Change)? in
      let wasComplete = state.core.last?.isComplete
      body(&state)
      guard let last = state.core.last else { return nil }
      let version = version(of: last, &state)
      state.isUnsaved = version == state.savedVersion
      if state.isUnsaved { return nil }
      state.savedVersion = version
      if last.isComplete || wasComplete == false { return (last, .index) }
      return (last, wasComplete == nil ? .missingPermission : .lostPermission)
    }
    if let (result, change) = changed { context.lastGood?.save(result, of: self, change: change) }
  }

  /// A number that differs between two results that the archive has to tell apart; 0 for a denial.
  private func version(of result: CachedResult, _ state: inout State) -> UInt64 {
    guard let answer = result.answer else { return 0 }
    let version = state.core.canBlock ? answer.index : fingerprint(of: answer, at: result.confirmedAt, &state)
    // ACLs can start to filter a result without changing its index, so the bits of a filtered result are inverted.
    return answer.isFiltered ? ~version : version
  }

  /// Encoding a result is too costly for every read, so a fingerprint is reused for up to ten seconds.
  private func fingerprint(of answer: UntypedAnswer, at time: Int, _ state: inout State) -> UInt64 {
    if let known = state.fingerprint, known.period == time / 10 { return known.value }
    let value = UInt64(truncatingIfNeeded: query.fingerprint(of: answer))
    state.fingerprint = (value, time / 10)
    return value
  }

  /// Updates the archive, including the time at which the updater last confirmed the result.
  package func save() {
    let time = context.confirmationTime
    let unsaved = state.withLock { state in
      state.core.confirm(at: time)
      let needsSaving = state.isUnsaved || state.core.isUpdating
      state.isUnsaved = false
      return needsSaving ? state.core.last : nil
    }
    if let unsaved { context.lastGood?.save(unsaved, of: self, change: .time) }
  }

  /// The last result, or else the one that `load` finds.
  func last(orElse load: () -> CachedResult?) -> CachedResult? {
    if let last { return last }
    let loaded = load()
    return state.withLock { state in
      state.core.last = state.core.last ?? loaded
      return state.core.last
    }
  }

  package func forgetLast() { state.withLock { $0.core.last = nil } }

  // MARK: The updater

  /// An entry that the configuration lists is updated whether anybody reads it or not.
  package func setListed(_ isListed: Bool) {
    let mayStream = query.streamedService != nil && context.streams?.isSupported == true
    update { state in
      state.core.isListed = isListed
      state.savedVersion = nil
      if isListed { state.core.chooseUpdater(for: .cache, mayStream: mayStream, now: loop.now) }
    }
    resumeUpdater()
  }

  package func resumeUpdater() {
    if state.withLock({ $0.core.isFollowed }), !context.contact.isLost { startUpdater() }
  }

  func startUpdater() {
    guard loop.inEventLoop else { return loop.execute { self.startUpdater() } }
    let begun = state.withLock { state -> (attempt: Int, position: ReadPosition, stream: (any EventStream)?)? in
      guard let position = state.core.beginAttempt() else { return nil }
      if position == .start {
        let service = state.core.updater == .stream ? query.streamedService : nil
        let index = max(state.core.last?.answer?.index ?? 0, state.core.updateIndex)
        state.stream = service.flatMap { context.streams?.stream(of: $0, options, notBefore: index) }
      }
      return (state.core.attempt, position, state.stream)
    }
    guard let (attempt, position, stream) = begun else { return }
    let report: @Sendable (CacheUpdate) -> Void = { [weak self] in self?.received($0, attempt: attempt) }
    let pending = if let stream { stream.open(report) } else { fetch(after: position, report) }
    let isCurrent = state.withLock { state in
      guard state.core.attempt == attempt else { return false }
      state.pending = pending
      return true
    }
    if !isCurrent { pending?.cancel() }
  }

  private func fetch(
    after position: ReadPosition, _ report: @escaping @Sendable (CacheUpdate) -> Void
  ) -> (any PendingQuery)? {
    var options = options
    options.follow(after: position)
    options.lastReply = lastReply
    return query.ask(context.servers, options, on: loop) { result in
      switch result {
      case .success(let answer):
        CacheMetrics.fetched(changed: answer.index != position.index).increment()
        report(.answer(answer))
      case .failure(let error):
        CacheMetrics.failed.increment()
        report(.failed(error))
      }
    }
  }

  /// Takes the updater's events in order. The first one that has to wait for a survey delays all that follow it.
  private func received(_ event: CacheUpdate, attempt: Int) {
    let needsSurvey =
      switch event {
      case .answer: context.needsSurvey(after: nil)
      // A stream that has lost its server moves to the next one without delay.
      case .failed(let error, let pause): (pause == nil || error.isRefusal) && context.needsSurvey(after: error)
      case .unsupported: false
      }
    let delayedCount = state.withLock { state in
      if needsSurvey || !state.delayed.isEmpty { state.delayed.append((event, attempt)) }
      return state.delayed.count
    }
    if delayedCount == 0 { take(event, attempt: attempt) }
    guard delayedCount == 1 else { return }
    context.lastGood?.afterSurvey { [self] in
      var next = state.withLock { $0.delayed.first }
      while let (event, attempt) = next {
        take(event, attempt: attempt)
        next = state.withLock { state in
          state.delayed.removeFirst()
          return state.delayed.first
        }
      }
    }
  }

  private func take(_ event: CacheUpdate, attempt: Int) {
    if context.contact.isLost { return stopUpdater() }
    var isReusable = true
    if case .answer(let answer, _) = event, !query.canBlock { isReusable = query.stored(answer) != nil }
    if case .failed(.tokenNotFound, _) = event { context.tokenNotFound(options.token, in: options.datacenter) }
    if case .failed(let error, _) = event, !error.isRefusal { save() }
    let rate = context.rate.withLock { $0 }
    let time = context.time()
    let now = loop.now
    var effects: (event: ReadState.Event, pause: TimeAmount?)?
    update { state in
      guard state.core.attempt == attempt, state.core.isUpdating else { return }
      effects = state.core.take(event, isReusable: isReusable, at: time, now: now)
      guard case .answer = event, effects?.pause != nil else { return }
      effects?.pause = rate.reserveRefresh(in: &state.allowance, now: now)
    }
    guard let effects else { return }
    // Always in a later turn of the loop: results from memory would recurse.
    if let pause = effects.pause {
      let latest = state.withLock { $0.core.attempt }
      loop.scheduleTask(in: pause) { [weak self] in
        if let self, state.withLock({ $0.core.attempt }) == latest { startUpdater() }
      }
    }
    tellReads(effects.event)
  }

  /// Stops the updater. Nothing is retried during an outage; `resumeUpdater` restarts the updater afterwards.
  package func stopUpdater(forGood: Bool = false) {
    save()
    let pending = state.withLock { state in
      state.core.stopUpdater(forGood: forGood)
      state.stream = nil
      return state.pending.take()
    }
    pending?.cancel()
    tellReads(forGood ? .streamFailed : .changed)
  }

  package func end() { stopUpdater(forGood: true) }
}
