import Basics
import Model

/// Statistics of a pool.
package struct GossipStatistics: Sendable, Equatable {
  package var coordinateResets = 0
  package var isEncrypted = false
  package var eventQueue = 0
  package var eventTime: UInt64 = 1
  /// 0: healthy.
  package var healthScore = 0
  package var intentQueue = 0
  package var memberTime: UInt64 = 1
  package var queryQueue = 0
  package var queryTime: UInt64 = 1
}

/// Members, events and queries on top of the membership core, as Serf on top of memberlist (wire/gossip.md, section 9).
///
/// A pure core: methods take an event and the time, and `drain` returns the effects. It has no sockets, files or clocks; its
/// random choices replay from the seed. `nextDeadline` returns when to call `tick`.
struct SerfCore: Sendable {
  enum Timer: Sendable {
    case reap
    case reconnect
    case queueCheck
    case snapshotFlush
    case queryEnd(QueryKey)
    case answerEnd(QueryKey)
    case prune(String)
    case nameConflict
    case leave(LeavePhase)
  }

  enum Life: Sendable {
    case alive
    case leaving(LeavePhase)
    case left
  }

  /// A member with its join and leave state.
  struct Entry: Sendable {
    var member: Member
    /// The Lamport time of its latest intent.
    var statusTime: UInt64 = 0
    /// When it failed or left.
    var goneAt: GossipInstant?
    /// When it started leaving.
    var leavingSince: GossipInstant?
  }

  let settings: GossipSettings
  var swim: SwimCore
  var timers = TimerQueue<Timer>()
  var random: SeededRandom
  var life = Life.alive

  var clock = LamportClock()
  var eventClock = LamportClock()
  var queryClock = LamportClock()
  /// Events and queries of earlier Lamport times are ignored.
  var eventMinimum: UInt64 = 0
  var queryMinimum: UInt64 = 0

  var members: [String: Entry] = [:] {
    didSet { membersVersion &+= 1 }
  }
  /// Changes with `members`.
  private(set) var membersVersion: UInt64 = 0
  /// The last reconnect error by failed member, "" before the first result, so that the log does not repeat it.
  var reconnectErrors: [String: String] = [:]
  /// Intents about members that are not known yet.
  var intents: [String: BufferedIntent] = [:]
  var events: [EventSlot?]
  var queries: [QuerySlot?]
  /// Received queries that may still be answered.
  var incomingQueries: [QueryKey: IncomingQuery] = [:]
  /// Queries of this node.
  var outgoingQueries: [QueryKey: OutgoingQuery] = [:]
  /// When this node first lost the name conflict vote.
  var lostVoteSince: GossipInstant?
  /// The address of the last node that has claimed this node's name.
  var lastNamesake: NodeAddress?

  var joins: [UInt64: JoinAttempts] = [:]
  /// Key queries waiting for the keys to be persisted.
  var keyAnswers: [UInt64: KeyAnswer] = [:]
  /// The rejoin that is in progress.
  var rejoin: Rejoin?
  var lastToken: UInt64 = 100

  var estimator = CoordinateEstimator()
  /// The coordinates of other members.
  var coordinates: [String: Coordinate] = [:]
  var snapshot: SnapshotLog?

  private(set) var effects: [GossipEffect] = []

  /// - Parameters:
  ///   - snapshot: the state before the restart; nil without a snapshot file.
  ///   - refusal: why nodes may not join; nil: they may.
  init(
    _ settings: GossipSettings, seed: UInt64, snapshot: SerfSnapshot? = nil,
    refusal: @escaping @Sendable ([Member]) -> String? = { _ in nil }
  ) {
    self.settings = settings
    swim = SwimCore(settings, seed: seed, refusal: refusal)
    random = SeededRandom(seed: seed &+ 1)
    events = Array(repeating: nil, count: settings.eventBufferCount)
    queries = Array(repeating: nil, count: settings.queryBufferCount)
    guard let snapshot else { return }
    self.snapshot = SnapshotLog(snapshot)
    clock.witness(snapshot.time)
    eventClock.witness(snapshot.eventTime)
    queryClock.witness(snapshot.queryTime)
    eventMinimum = snapshot.eventTime &+ 1
    queryMinimum = snapshot.queryTime &+ 1
    let peers = snapshot.alive.filter { $0.key != settings.name }.map { (name: $0.key, address: $0.value) }
      .sorted { bytewiseLess($0.name, $1.name) }
    rejoin = Rejoin(peers: peers.shuffled(using: &random), poolSize: peers.count + 1)
  }

  // MARK: Lifecycle

  /// - Throws: `metaTooLarge`.
  mutating func start(_ now: GossipInstant) throws(GossipError) {
    let meta = try Self.meta(settings.tags)
    if settings.usesCoordinates { swim.ackPayload = estimator.payload }
    swim.start(meta: meta, now)
    timers.schedule(.reap, at: now + settings.reapInterval)
    timers.schedule(.reconnect, at: now + settings.reconnectInterval)
    timers.schedule(.queueCheck, at: now + settings.queueCheckInterval)
    if snapshot != nil { timers.schedule(.snapshotFlush, at: now + SnapshotLog.flushInterval) }
    settle(now)
    rejoinNext(now)
  }

  static func meta(_ tags: [String: String]) throws(GossipError) -> [UInt8] {
    let meta = Tags.encode(tags)
    guard meta.count <= Tags.countMax else { throw .metaTooLarge(bytes: meta.count, limit: Tags.countMax) }
    return meta
  }

  /// Broadcasts new tags.
  ///
  /// - Throws: `metaTooLarge`.
  mutating func setTags(_ tags: [String: String], _ now: GossipInstant) throws(GossipError) {
    let meta = try Self.meta(tags)
    // A leaving node must not appear to rejoin.
    guard case .alive = life else { return }
    // A higher incarnation would let a copy of a node take over before it has asked the original.
    if swim.own.map({ Tags.decode($0.meta) }) == tags { return }
    swim.update(meta: meta, now)
    settle(now)
  }

  var nextDeadline: GossipInstant? {
    switch (timers.next, swim.timers.next) {
    case (let a?, let b?): min(a, b)
    case (let a, let b): a ?? b
    }
  }

  /// Handles all due timers.
  mutating func tick(_ now: GossipInstant) {
    swim.tick(now)
    settle(now)
    while let timer = timers.pop(now) {
      fire(timer, now)
      settle(now)
    }
  }

  private mutating func fire(_ timer: Timer, _ now: GossipInstant) {
    switch timer {
    case .reap:
      reap(now)
      cancelStaleLeaves(now)
      timers.schedule(.reap, at: now + settings.reapInterval)
    case .reconnect:
      reconnect(now)
      timers.schedule(.reconnect, at: now + settings.reconnectInterval)
    case .queueCheck:
      checkQueues()
      timers.schedule(.queueCheck, at: now + settings.queueCheckInterval)
    case .snapshotFlush:
      flushSnapshot()
      timers.schedule(.snapshotFlush, at: now + SnapshotLog.flushInterval)
    case .queryEnd(let key): finishQuery(key, now)
    case .answerEnd(let key): incomingQueries[key] = nil
    // A member that is alive has refuted the leave, or is a new holder of the name. Nothing would list it again.
    case .prune(let name): if members[name]?.member.status != .alive { erase(name) }
    case .nameConflict: resolveNameConflict(now)
    case .leave(let phase): leavePhaseEnded(phase, now)
    }
  }

  // MARK: The network

  /// - Parameter content: a packet without label, encryption and checksum (`PacketCodec.open`).
  mutating func received(_ content: [UInt8], from sender: NodeAddress, _ now: GossipInstant) {
    swim.received(content, from: sender, now)
    settle(now)
  }

  /// A message on an incoming stream.
  mutating func requested(_ stream: StreamID, _ message: StreamMessage, from sender: NodeAddress, _ now: GossipInstant)
  {
    var userState: [UInt8] = []
    if case .pushPull = message { userState = state.encoded }
    swim.requested(stream, message, from: sender, userState: userState, now)
    settle(now)
  }

  /// Push/pulls on incoming streams. The state is encoded once for all of them.
  mutating func requested(_ requests: [PushPullRequest], _ now: GossipInstant) {
    let userState = state.encoded
    swim.requested(requests, userState: userState, now)
    settle(now)
  }

  /// A response on an outgoing stream.
  mutating func answered(_ stream: StreamID, _ message: StreamMessage, _ now: GossipInstant) {
    swim.answered(stream, message, now)
    settle(now)
  }

  mutating func streamFailed(_ stream: StreamID, _ error: GossipError, _ now: GossipInstant) {
    swim.streamFailed(stream, error, now)
    settle(now)
  }

  // MARK: Effects

  /// The effects since the last call.
  mutating func drain() -> [GossipEffect] {
    defer { effects.removeAll() }
    return effects
  }

  mutating func emit(_ effect: GossipEffect) { effects.append(effect) }

  mutating func deliver(_ event: GossipEvent) {
    snapshot?.note(event)
    effects.append(.deliver(event))
  }

  mutating func log(_ level: GossipLogLevel, _ text: String) { effects.append(.log(level, text)) }

  /// Handles the notices of the membership core until there are no more.
  mutating func settle(_ now: GossipInstant) {
    repeat {
      let notices = swim.notices
      swim.notices.removeAll(keepingCapacity: true)
      for notice in notices { handle(notice, now) }
      effects += swim.effects.map { .network($0) }
      swim.effects.removeAll(keepingCapacity: true)
      continueLeaving(now)
    } while !swim.notices.isEmpty || !swim.effects.isEmpty
  }

  private mutating func handle(_ notice: SwimNotice, _ now: GossipInstant) {
    switch notice {
    case .joined(let node): nodeJoined(node, now)
    case .left(let node): nodeLeft(node, now)
    case .updated(let node): nodeUpdated(node)
    case .conflict(let node, let claimant): nameConflict(node, claimant, now)
    case .copy(let original): deliver(.copy(of: original.name, at: original.address))
    case .user(let bytes, let sender): message(bytes, from: sender, now)
    case .remoteState(let bytes, let ticket): merge(bytes, ticket, now)
    case .pinged(let name, let roundTrip, let payload): pinged(name, roundTrip, payload)
    case .exchangeDue(let partner): exchange(partner, ticket: nil)
    case .joinFinished(let ticket, let address, let failure): joinFinished(ticket, address, failure, now)
    case .log(let level, let text): log(level, text)
    }
  }

  mutating func exchange(_ partner: GossipRecipient, ticket: JoinTicket?) {
    let userState = state.encoded
    swim.startExchange(partner, ticket: ticket, userState: userState)
  }

  /// A Serf message from another node, from a packet or a stream.
  private mutating func message(_ bytes: [UInt8], from sender: NodeAddress, _ now: GossipInstant) {
    do throws(GossipError) {
      switch try SerfMessage(bytes) {
      case .leave(let intent): if handle(intent, now) { swim.broadcast(bytes, in: .intents) }
      case .join(let intent): if handle(intent, now) { swim.broadcast(bytes, in: .intents) }
      case .userEvent(let event): if handle(event) { swim.broadcast(bytes, in: .events) }
      case .query(let query): if handle(query, now) { swim.broadcast(bytes, in: .queries) }
      case .queryResponse(let response): handle(response, now)
      case .relay(let header, let inner): relay(header, inner, now)
      case .state, .conflictResponse, .keyRequest, .keyResponse:
        log(.warning, "received message of unexpected type \(bytes.first ?? 0) from=\(sender)")
      }
    } catch {
      log(.warning, "\(error) from=\(sender)")
    }
  }

  // MARK: Coordinates

  private mutating func pinged(_ name: String, _ roundTrip: GoDuration, _ payload: [UInt8]) {
    guard settings.usesCoordinates, !payload.isEmpty else { return }
    guard let other = CoordinateEstimator.coordinate(in: payload),
      estimator.update(name, other, roundTrip: roundTrip, using: &random)
    else { return log(.debug, "rejected coordinate from \(name)") }
    coordinates[name] = other
    swim.ackPayload = estimator.payload
  }

  /// This node's coordinate; nil if coordinates are disabled.
  var ownCoordinate: Coordinate? { settings.usesCoordinates ? estimator.coordinate : nil }

  // MARK: Reading

  var aliveCount: Int { swim.nodes.values.count { !$0.state.isGone } }

  var statistics: GossipStatistics {
    GossipStatistics(
      coordinateResets: estimator.resets, isEncrypted: !swim.codec.keyring.isEmpty,
      eventQueue: swim.userBroadcasts[SwimCore.UserQueue.events.rawValue].count, eventTime: eventClock.time,
      healthScore: swim.healthScore, intentQueue: swim.userBroadcasts[SwimCore.UserQueue.intents.rawValue].count,
      memberTime: clock.time, queryQueue: swim.userBroadcasts[SwimCore.UserQueue.queries.rawValue].count,
      queryTime: queryClock.time)
  }

  private mutating func checkQueues() {
    let limit =
      settings.queueDepthMinimum > 0
      ? max(settings.queueDepthMinimum, 2 * members.count) : settings.queueDepthMaximum
    for queue in swim.userBroadcasts.indices { swim.userBroadcasts[queue].prune(to: limit) }
  }

  mutating func flushSnapshot() {
    guard var log = snapshot else { return }
    log.note(time: clock.time &- 1)
    if let effect = log.flush(nodeCount: members.count) { effects.append(effect) }
    snapshot = log
  }
}
