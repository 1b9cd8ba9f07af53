import Basics
package import Logging
package import Model
package import NIOCore
package import ProconsulKernel
import Synchronization

/// What the keeper needs from the rest of the agent.
package protocol KeeperEnvironment: AnyObject, Sendable {
  var cache: AgentCache { get }
  var nodeCount: Int { get }
  /// The gossip addresses of the servers that have not left.
  var serverAddresses: [String] { get }
  /// See `LocalKnowledge.members`.
  var memberStates: [String: Bool] { get }
  /// A number that changes whenever one of the agent's own services or checks changes.
  var localRevision: Int { get }
  var isSynced: Bool { get }
  /// The agent's own node, services and checks.
  var registrations: LocalKnowledge { get }
  /// The tokens for which the listed services and keys are kept.
  var listingTokens: Set<String> { get }
  /// The tokens with which the agent registers its services.
  var registeringTokens: Set<String> { get }
  /// The token's permissions, if the agent knows them; nil if it would have to ask the servers.
  func knownReader(token: String, in scope: Scope) -> Reader?
  /// Fetches the token's permissions from the servers, and calls `changed` if they differ from the cached ones.
  func refreshPermissions(of token: String, _ changed: @escaping @Sendable () -> Void)
  /// Called before each survey during an outage, with the last known addresses of the servers.
  func findServers(at addresses: [String])
  func serversReturned()
  /// Reads and stores the data that the agent needs during an outage, even if no client has requested it.
  func prepareForOutage()
}

/// Monitors whether the servers are reachable on behalf of a client agent's cache, and archives the cache's answers.
package final class AnswerKeeper: Sendable {
  struct State {
    weak var environment: (any KeeperEnvironment)?
    var reachability = Reachability()
    var afterSurvey: [@Sendable () -> Void] = []
    var localKnowledge: (knowledge: LocalKnowledge, revision: Int)?
    var members: [String: Bool] = [:]
    var knowledgeVersion = 0
    /// `localRevision` at the last tick.
    var revision = 0
    var listing: (tokens: Set<String>, entries: [CacheEntry], isComplete: Bool) = ([], [], true)
    var ticks = 0
    /// The schedule of `prepareForOutage`, in ticks. The pause starts short, because tokens are often created just
    /// after the agent has received them.
    var preparation = (due: 0, pause: 4)
    /// Whether a server has answered since the tokens last aged.
    var wasAnswered = false
    var hasLeft = false
    var timer: RepeatedTask?
  }

  package struct Status: Sendable, Equatable {
    /// The duration of the current outage; nil while the servers respond.
    package var outage: GoDuration?
    /// Whether the servers that answer belong to another cluster.
    package var isReplaced = false
    package var answers = 0
    /// In bytes.
    package var size = 0
    package var ageMax = GoDuration.zero

    package init() {}
  }

  private static let tick = TimeAmount.milliseconds(250)
  private static let ticksPerMinute = 240
  /// How long a missing leader is tolerated. This is longer than an ordinary election takes.
  private static let leaderlessTime = GoDuration.seconds(3)

  let loop: any EventLoop
  let logger: Logger
  let writer: AnswerWriter
  let time: @Sendable () -> Int
  let state = Mutex(State())
  let currentSettings: Mutex<LastGoodSettings>
  private let servers: any ServerSurvey
  private let currentContact = Atomic(ServerContact.steady.rawValue)
  /// The value of `connectionCount` when the last survey succeeded; -1 if it failed.
  private let surveyedConnections = Atomic(-1)
  /// Counts ticks once a read has begun without any response since. Otherwise it is 0.
  private let unansweredTicks = Atomic(0)

  /// Reads the file, so it must not run on an event loop.
  ///
  /// - Parameter time: returns the current time in seconds since 1970.
  package init(
    _ settings: LastGoodSettings, servers: any ServerSurvey, on loop: any EventLoop, logger: Logger,
    time: @escaping @Sendable () -> Int = { Int(WallClock.seconds) }
  ) {
    currentSettings = Mutex(settings)
    self.servers = servers
    self.loop = loop
    self.logger = logger
    self.time = time
    writer = AnswerWriter(settings, logger: logger)
    state.withLock { $0.reachability.clusterID = writer.cluster.id }
  }

  var environment: (any KeeperEnvironment)? { state.withLock { $0.environment } }
  var entries: [CacheEntry] { environment?.cache.entries ?? [] }

  package var settings: LastGoodSettings {
    get { currentSettings.withLock { $0 } }
    set {
      currentSettings.withLock { $0 = newValue }
      writer.archive.withTable { $0.apply(newValue) }
      // The list of prefixes decides which keys are in the file.
      for entry in entries {
        if !newValue.isEnabled { entry.forgetLast() }
        if case .keys = entry.query.category(for: entry.options.token), let last = entry.last {
          save(last, of: entry, change: .index)
        }
      }
      writer.setNeedsWriting(isUrgent: true)
      state.withLock { $0.listing.tokens = [] }
    }
  }

  package func start(_ environment: any KeeperEnvironment) {
    state.withLock { $0.environment = environment }
    let timer = loop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) { [weak self] _ in self?.onTick() }
    state.withLock { $0.timer = timer }
  }

  /// Blocks until the file is written. Call it after the cache has shut down.
  package func stop() {
    state.withLock { $0.timer.take() }?.cancel()
    writer.finish(settings)
  }

  /// Forgets the server addresses, because an agent that has left the cluster must not rejoin automatically.
  package func forgetServers() {
    state.withLock { state in
      state.hasLeft = true
      writer.cluster.servers = []
    }
  }

  /// Whether the agent has known any server, in this process or an earlier one.
  package var knowsServers: Bool { !writer.cluster.servers.isEmpty }

  /// The current status; nil if the agent keeps no answers.
  package var status: Status? {
    let reachability = state.withLock { $0.reachability }
    var status = Status()
    status.outage = reachability.lostAt.map { GoDuration(nanoseconds: (loop.now - $0).nanoseconds) }
    status.isReplaced = reachability.isReplaced
    (status.answers, status.size) = writer.archive.usage
    status.ageMax = settings.ageMax
    return settings.isEnabled ? status : nil
  }

  // MARK: Contact with the servers

  package var contact: ServerContact {
    ServerContact(rawValue: currentContact.load(ordering: .sequentiallyConsistent)) ?? .steady
  }
  package var needsSurvey: Bool {
    surveyedConnections.load(ordering: .sequentiallyConsistent) != servers.connectionCount
  }

  package func afterSurvey(_ body: @escaping @Sendable () -> Void) {
    state.withLock { $0.afterSurvey.append(body) }
    loop.execute { self.surveyIfDue() }
  }

  package func noteRead(isAnswered: Bool) {
    guard isAnswered == (unansweredTicks.load(ordering: .relaxed) > 0) else { return }
    unansweredTicks.store(isAnswered ? 0 : 1, ordering: .relaxed)
  }

  private func surveyIfDue() {
    let earlier: Int? = state.withLock { state in
      state.reachability.beginSurvey(isUrgent: !state.afterSurvey.isEmpty, now: loop.now)
        ? state.afterSurvey.count : nil
    }
    guard let earlier else { return }
    if contact.isLost { environment?.findServers(at: writer.cluster.servers) }
    servers.survey(on: loop) { [self] found in
      let connections = servers.connectionCount
      let nodes = environment?.nodeCount ?? 1
      let hasAnswers = knowsServers && writer.archive.usage.count > 0
      let (waiting, isNewlyReplaced) = state.withLock { state in
        var random = SystemRandomNumberGenerator()
        let wasReplaced = state.reachability.isReplaced
        state.reachability.surveyEnded(found, hasAnswers: hasAnswers, nodes: nodes, now: loop.now, using: &random)
        if state.reachability.lostAt == nil { state.wasAnswered = true }
        writer.cluster.id = state.reachability.clusterID
        // A failed survey says nothing about the results that arrived after it began.
        let count = found == nil ? earlier : state.afterSurvey.count
        defer { state.afterSurvey.removeFirst(count) }
        return (Array(state.afterSurvey.prefix(count)), state.reachability.isReplaced && !wasReplaced)
      }
      if isNewlyReplaced {
        logger.error(
          "the servers belong to another cluster, which has started empty, so the last good answers stay in use",
          metadata: ["remedy": "restore a snapshot, or run: consul operator accept-cluster"])
      }
      publishContact()
      surveyedConnections.store(found == nil ? -1 : connections, ordering: .sequentiallyConsistent)
      for body in waiting { body() }
      if state.withLock({ !$0.afterSurvey.isEmpty }) { loop.execute { self.surveyIfDue() } }
    }
  }

  private func publishContact() {
    let old = contact
    let new = settings.isEnabled ? state.withLock { $0.reachability.contact(now: loop.now) } : .steady
    let members = new.isLost ? environment?.memberStates ?? [:] : [:]
    let hasChanged = state.withLock { state in
      guard exchange(&state.members, with: members) != members || new != old else { return false }
      state.localKnowledge = nil
      return true
    }
    guard hasChanged else { return }
    currentContact.store(new.rawValue, ordering: .sequentiallyConsistent)
    if new.isLost, !old.isLost {
      if knowsServers {
        logger.warning(
          "no server answers, serving the last good answers", metadata: ["answers": "\(writer.archive.usage.count)"])
      }
      for entry in entries { entry.stopUpdater() }
    } else if old.isLost, !new.isLost {
      if knowsServers { logger.info("a server answers again") }
      for entry in entries { entry.resumeUpdater() }
      environment?.serversReturned()
      confirmTokens()
    }
    for entry in entries { entry.wakeReads() }
  }

  package func localKnowledge(for options: QueryOptions) -> LocalKnowledge {
    guard let environment else { return LocalKnowledge() }
    let revision = environment.localRevision
    var knowledge: LocalKnowledge
    if let known = state.withLock({ $0.localKnowledge }), known.revision == revision {
      knowledge = known.knowledge
    } else {
      knowledge = environment.registrations
      state.withLock { state in
        state.knowledgeVersion += 1
        knowledge.version = state.knowledgeVersion
        knowledge.members = state.members
        state.localKnowledge = (knowledge, revision)
      }
    }
    knowledge.scope = options.scope
    knowledge.reader = { environment.knownReader(token: options.token, in: options.scope) }
    return knowledge
  }

  package var lastContactTime: Int? {
    knowsServers && !state.withLock { $0.reachability.isReplaced }
      ? writer.archive.withTable { $0.latestConfirmation } : nil
  }

  // MARK: Time

  private func onTick() {
    guard let environment else { return }
    let settings = settings
    let silence = environment.cache.leaderSilence
    let isReadStuck =
      unansweredTicks.load(ordering: .relaxed) > 0 && unansweredTicks.add(1, ordering: .relaxed).newValue > 2
    if isReadStuck { unansweredTicks.store(0, ordering: .relaxed) }
    let revision = environment.localRevision
    let isSynced = contact != .recovering || environment.isSynced
    let addresses = environment.serverAddresses
    let (ticks, hasChanged) = state.withLock { state in
      let hasChanged = exchange(&state.revision, with: revision) != revision
      if settings.isEnabled, isReadStuck || silence != nil { state.reachability.isSuspected = true }
      state.reachability.followRecovery(
        isLeaderless: silence ?? .zero > Self.leaderlessTime && state.reachability.lostAt == nil && !addresses.isEmpty,
        isSettled: isSynced && !hasChanged, now: loop.now)
      // A restarted agent knows no server at first.
      if !state.hasLeft, !addresses.isEmpty, !contact.isLost { writer.cluster.servers = addresses }
      state.ticks += 1
      return (state.ticks, hasChanged)
    }
    surveyIfDue()
    publishContact()
    if hasChanged, contact != .steady { for entry in entries { entry.wakeReads() } }
    followListing(settings, environment)
    if settings.isEnabled, !contact.isLost, !addresses.isEmpty, silence == nil { prepareIfDue(at: ticks, environment) }
    if ticks.isMultiple(of: Self.ticksPerMinute) { onMinute(ticks / Self.ticksPerMinute) }
    // This way, the size limit for sealed answers also bounds the decoded answers in the cache.
    if writer.hasSealed(moreThan: settings.sizeMax) { environment.cache.removeDormantEntries() }
    writer.proceed { [self] in self.settings }
  }

  private func prepareIfDue(at ticks: Int, _ environment: any KeeperEnvironment) {
    let (due, pause) = state.withLock { $0.preparation }
    guard due <= ticks else { return }
    state.withLock {
      $0.preparation = (ticks + pause, min(2 * pause, AnswerTable.confirmationMinutes * Self.ticksPerMinute))
    }
    environment.prepareForOutage()
    for token in environment.registeringTokens.union(environment.listingTokens) { admit(token) }
  }

  private func onMinute(_ minutes: Int) {
    writer.sweep(now: time())
    guard settings.isEnabled, !contact.isLost else { return }
    let wasAnswered = state.withLock { state in
      // The survey decides whether the next minute counts towards the age of unconfirmed tokens.
      state.reachability.isSuspected = true
      return exchange(&state.wasAnswered, with: false)
    }
    if wasAnswered { writer.archive.withTable { $0.ageTokens() } }
    confirmTokens()
    for entry in entries { entry.save() }
    // Write the file periodically even without other changes, to keep its confirmation times current.
    if minutes.isMultiple(of: 5) { writer.setNeedsWriting() }
  }
}
