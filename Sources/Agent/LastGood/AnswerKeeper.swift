import Basics
package import Logging
package import Model
package import NIOCore
import ProconsulACL
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulTelemetry
import Synchronization

/// What the keeper needs from the rest of the agent.
package struct KeeperEnvironment: Sendable {
  package var firstHand: @Sendable () -> FirstHand = { FirstHand() }
  package var nodeCount: @Sendable () -> Int = { 1 }
  /// The tokens for which `LastGoodSettings.services` are kept.
  package var tokens: @Sendable () -> Set<String> = { [""] }
  /// The gossip addresses of the servers that have not left.
  package var serverAddresses: @Sendable () -> [String] = { [] }
  /// Called before each probe of an outage, with the addresses that servers last had.
  package var findServers: @Sendable (_ addresses: [String]) -> Void = { _ in }
  /// Has the streams report their views, since one that does not change would look ever older.
  package var reportStreams: @Sendable () -> Void = {}
  package var serversReturned: @Sendable () -> Void = {}

  package init() {}
}

/// Keeps the answers of the servers, notices when none answers, and finds the last good answer then.
package final class AnswerKeeper: Sendable {
  private struct State {
    var reachability = Reachability()
    var environment = KeeperEnvironment()
    var waiting: [ObjectIdentifier: any WaitingRead] = [:]
    /// With the time at which it was gathered.
    var firstHand: (facts: FirstHand, time: NIODeadline)?
    /// As the waiting reads were last told.
    var announced: FirstHand?
    var ticks = 0
    /// Whether a server has answered since the tokens last aged.
    var wasAnswered = false
    var timer: RepeatedTask?
  }

  package struct Status: Sendable, Equatable {
    /// Nil while the servers answer.
    package var outage: GoDuration?
    package var answers = 0
    /// In bytes.
    package var size = 0
    package var ageMax = GoDuration.zero

    package init() {}
  }

  private static let tick = TimeAmount.milliseconds(250)
  private static let ticksPerMinute = 240
  /// Tokens that one minute confirms, at most.
  private static let confirmationsMax = 1024
  private static let servedCount = MetricsRegistry.shared.counter("last_good.served")
  private static let missedCount = MetricsRegistry.shared.counter("last_good.missed")

  let servers: any Backend
  private let settings: LastGoodSettings
  private let loop: any EventLoop
  private let logger: Logger
  private let store: AnswerStore
  private let writer: AnswerWriter
  private let alwaysKept: AlwaysKeptServices
  private let now: @Sendable () -> Int
  private let state = Mutex(State())
  private let outage = Atomic(false)

  /// Reads the file, so it must not run on an event loop.
  ///
  /// - Parameter now: seconds since 1970.
  package init(
    _ settings: LastGoodSettings, servers: any Backend, on loop: any EventLoop, logger: Logger,
    now: @escaping @Sendable () -> Int = { Int(WallClock.seconds) }
  ) {
    self.settings = settings
    self.servers = servers
    self.loop = loop
    self.logger = logger
    self.now = now
    writer = AnswerWriter(settings, logger: logger)
    store = writer.store
    alwaysKept = AlwaysKeptServices(settings.services, in: settings.partition, logger: logger)
  }

  package func start(_ environment: KeeperEnvironment) {
    state.withLock { $0.environment = environment }
    let timer = loop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) { [weak self] _ in self?.onTick() }
    state.withLock { $0.timer = timer }
  }

  /// Blocks until the file is written.
  package func stop() {
    state.withLock { $0.timer.take() }?.cancel()
    alwaysKept.stop()
    writer.finish(now: now())
  }

  /// An agent that has left must not join again by itself.
  package func forgetServers() { writer.forgetServers() }

  package var isOutage: Bool { outage.load(ordering: .relaxed) }

  package var status: Status {
    var status = Status()
    status.outage = state.withLock { $0.reachability.lostAt }.map {
      GoDuration(nanoseconds: (loop.now - $0).nanoseconds)
    }
    (status.answers, status.size) = store.usage
    status.ageMax = settings.ageMax
    return status
  }

  /// Whether the agent has had servers, in this process or an earlier one.
  package var knowsServers: Bool { !writer.serverAddresses.isEmpty }

  func isOwn(_ datacenter: String) -> Bool { datacenter.isEmpty || datacenter == servers.datacenter }

  /// Where an answer is from: "" for the default namespace of the agent's own datacenter. No datacenter has a slash in its name.
  private func place(of options: QueryOptions) -> String {
    (isOwn(options.datacenter) ? "" : options.datacenter) + (options.scope.isDefault ? "" : "/\(options.scope)")
  }

  // MARK: Keeping

  /// Takes note of what the servers said to a query.
  package func record<Query: ReadQuery>(
    _ result: Result<Answer<Query.Reply>, ServerError>, of query: Query, _ options: QueryOptions,
    isAlwaysKept: Bool = false
  ) {
    let outcome: Outcome<Query.Reply>
    var confirmedAt = now()
    switch result {
    case .success(let answer):
      outcome = .answer(answer)
      confirmedAt -= Int(answer.lastContactMilliseconds / 1000)
    case .failure(.tokenNotFound): return tokenNotFound(options.token, in: options.datacenter)
    case .failure(.permissionDenied(let text)): outcome = .denial(text)
    case .failure(.denied): outcome = .denial("")
    case .failure: return
    }
    if Query.self == TokenRead.self, !takeToken(from: result, of: query, options) { return }
    let isNewToken = store.keep(
      outcome, of: query, in: place(of: options), token: options.token,
      confirmedAt: confirmedAt, isAlwaysKept: isAlwaysKept)
    if isNewToken { confirm(options.token) }
  }

  /// Another datacenter does not know the local tokens of this one.
  func tokenNotFound(_ token: String, in datacenter: String) {
    if isOwn(datacenter) { store.forget(token) }
  }

  /// - Returns: whether the result is a token's own description, which alone is kept.
  @inline(never)
  private func takeToken<Query: ReadQuery>(
    from result: Result<Answer<Query.Reply>, ServerError>, of query: Query, _ options: QueryOptions
  ) -> Bool {
    guard case .secret(let secret)? = (query as? TokenRead)?.name, isOwn(options.datacenter),
      secret == (options.token.isEmpty ? ACLToken.anonymousSecret : Secret(options.token)),
      let answer = (try? result.get()) as? Answer<TokenRead.Found?>
    else { return false }
    guard let found = answer.value else {
      store.forget(options.token)
      return false
    }
    store.confirm(options.token, expiration: found.token.expirationTime)
    // With the other policies, the agent's own permission checks do not rely on what it knew.
    return settings.downPolicy == .extendCache || settings.downPolicy == .asyncCache
  }

  /// Asks the servers whether a token exists, and when it expires.
  private func confirm(_ token: String) {
    var options = QueryOptions(in: .default)
    options.token = token
    options.consistency = .stale
    let query = TokenRead(.secret(Secret(token)), datacenter: servers.datacenter)
    loop.execute { [self, options] in
      servers.query(query, options, on: loop) { [self] in record($0, of: query, options) }
    }
  }

  // MARK: Finding

  /// The last good answer that the options allow, marked as such.
  func find<Query: ReadQuery>(_ query: Query, _ options: QueryOptions) -> (
    outcome: Outcome<Query.Reply>, isCorrected: Bool
  )? {
    let now = now()
    let isOwn = isOwn(options.datacenter)
    guard let found = store.find(query, in: place(of: options), token: options.token, now: now) else {
      return nil
    }
    guard case .answer(let kept) = found.outcome else { return (found.outcome, false) }
    let age = UInt64(clamping: now - found.confirmedAt)
    let corrected = isOwn ? firstHand().correct(kept.value, hasChecks: Query.self != CatalogServiceNodes.self) : nil
    var answer = Answer(value: corrected ?? kept.value, index: kept.index)
    answer.isFiltered = kept.isFiltered
    answer.knownLeader = false
    answer.lastContactMilliseconds = min(age, .max / 1000) * 1000
    answer.lastGoodAge = age
    if options.maxStale > .zero, answer.isOlder(than: options.maxStale) { return nil }
    if let cache = options.cache, !cache.accepts(age: age), cache.staleIfError == 0 || age > cache.staleIfError {
      return nil
    }
    return (.answer(answer), corrected != nil)
  }

  /// At most one tick old.
  private func firstHand(isFresh: Bool = false) -> FirstHand {
    let now = loop.now
    let (known, gather) = state.withLock { ($0.firstHand, $0.environment.firstHand) }
    if !isFresh, let known, now - known.time < Self.tick { return known.facts }
    let facts = gather()
    state.withLock { $0.firstHand = (facts, now) }
    return facts
  }

  func served() { Self.servedCount.increment() }
  func missed() { Self.missedCount.increment() }

  func add(_ read: any WaitingRead) { state.withLock { $0.waiting[ObjectIdentifier(read)] = read } }
  func remove(_ read: any WaitingRead) { _ = state.withLock { $0.waiting.removeValue(forKey: ObjectIdentifier(read)) } }
  private var waiting: [any WaitingRead] { state.withLock { Array($0.waiting.values) } }

  // MARK: Outages

  func suspectOutage() {
    state.withLock { $0.reachability.suspect() }
    loop.execute { self.probeIfDue() }
  }

  /// A server has answered a call during an outage.
  func serverAnswered() {
    if state.withLock({ $0.reachability.answered() }) != nil { endOutage() }
  }

  /// Any server that can answer stale reads answers this one, if only that the token is denied.
  private func probeIfDue() {
    guard let timeout = state.withLock({ $0.reachability.beginProbe(now: loop.now) }) else { return }
    if isOutage { state.withLock { $0.environment.findServers }(writer.serverAddresses) }
    var options = QueryOptions(in: .default)
    options.consistency = .stale
    let wasAnswered = loop.makePromise(of: Bool.self)
    let probe = servers.query(HealthNodeChecks(node: "_probe"), options, on: loop) { result in
      guard case .failure(let error) = result else { return wasAnswered.succeed(true) }
      if case .rejected = error { return wasAnswered.succeed(false) }
      wasAnswered.succeed(error != .shuttingDown && !error.meansNoServerAnswers)
    }
    let timer = loop.scheduleTask(in: timeout) { wasAnswered.succeed(false) }
    timer.futureResult.whenFailure { _ in wasAnswered.succeed(true) }
    wasAnswered.futureResult.whenSuccess { [self] wasAnswered in
      timer.cancel()
      probe?.cancel()
      probeEnded(wasAnswered: wasAnswered)
    }
  }

  private func probeEnded(wasAnswered: Bool) {
    let nodes = state.withLock { $0.environment.nodeCount }()
    let change = state.withLock { state in
      var random = SystemRandomNumberGenerator()
      if wasAnswered { state.wasAnswered = true }
      return state.reachability.probeEnded(wasAnswered: wasAnswered, nodes: nodes, now: loop.now, using: &random)
    }
    switch change {
    case .lost: beginOutage()
    case .regained: endOutage()
    case nil: if wasAnswered { for read in waiting { read.serversAnswered() } }
    }
  }

  private func beginOutage() {
    outage.store(true, ordering: .relaxed)
    if knowsServers {
      logger.warning("no server answers, serving the last good answers", metadata: ["answers": "\(store.usage.count)"])
    }
    let facts = firstHand(isFresh: true)
    state.withLock { $0.announced = facts }
    for read in waiting { read.serversLeft() }
  }

  private func endOutage() {
    guard outage.exchange(false, ordering: .relaxed) else { return }
    if knowsServers { logger.info("a server answers again") }
    alwaysKept.restart()
    state.withLock { $0.environment.serversReturned }()
    for read in waiting { read.serversAnswered() }
    confirmTokens()
  }

  private func confirmTokens() {
    for token in store.unconfirmedTokens.shuffled().prefix(Self.confirmationsMax) { confirm(token) }
  }

  // MARK: Time

  private func onTick() {
    let (environment, isNewMinute) = state.withLock { state in
      state.ticks += 1
      return (state.environment, state.ticks.isMultiple(of: Self.ticksPerMinute))
    }
    // An agent whose readers only wait would not notice otherwise.
    if servers.leaderSilence != nil { state.withLock { $0.reachability.suspect() } }
    if isNewMinute { onMinute(environment) }
    probeIfDue()
    if isOutage { announceFirstHand() } else { writer.remember(servers: environment.serverAddresses()) }
    if !settings.services.isEmpty { alwaysKept.follow(for: environment.tokens(), self, on: loop) }
    writer.proceed(sweeping: isNewMinute, now: now())
  }

  private func onMinute(_ environment: KeeperEnvironment) {
    let wasAnswered = state.withLock { state in
      // The probe tells whether the next minute counts against unconfirmed tokens.
      if settings.downPolicy != nil { state.reachability.suspect() }
      return exchange(&state.wasAnswered, with: false)
    }
    if isOutage { return }
    if servers.leaderSilence == nil { environment.reportStreams() }
    if wasAnswered { store.ageTokens() }
    confirmTokens()
  }

  private func announceFirstHand() {
    let facts = firstHand(isFresh: true)
    guard state.withLock({ exchange(&$0.announced, with: facts) }) != facts else { return }
    for read in waiting { read.firstHandChanged() }
  }
}

extension AnswerKeeper: LastGoodAnswers {
  package func read<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void,
    ask:
      @escaping @Sendable (
        QueryOptions, _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void
      ) -> (any PendingQuery)?
  ) -> (any PendingQuery)? {
    guard options.consistency == .stale else { return ask(options, completion) }
    return GuardedRead(query, options, self, on: loop, completion, ask: ask).start()
  }

  package func keep(_ bytes: [UInt8]?, named name: String, token: String) {
    if store.keep(bytes, named: name, token: token, confirmedAt: now()) { confirm(token) }
  }

  package func kept(named name: String, token: String) -> [UInt8]? { store.find(named: name, token: token, now: now()) }
}
