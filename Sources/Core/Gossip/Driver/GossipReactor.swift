import Basics
import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulSystem
import ProconsulTelemetry

/// Connects one core to sockets and timers. Runs on one event loop.
final class GossipReactor {
  /// What other threads read. Copying the whole core for them would cost more than most steps.
  struct Status: Sendable {
    var statistics = GossipStatistics()
    var coordinate: Coordinate?
    var keyring = GossipKeyring()
    var lastCallerWithOtherKey: IPAddress?
    var lastNamesake: NodeAddress?
  }

  /// - Parameter members: nil if they are unchanged.
  typealias Publisher = (Status, _ members: [String: SerfCore.Entry]?) -> Void

  /// With more members than this, the published list may lag slightly.
  private static let immediateMembersMax = 256
  private static let publishPause = TimeAmount.milliseconds(20)
  /// The timers of guests are rounded up to this many nanoseconds, so that one wake-up of the thread serves many pools.
  private static let guestTimerStep: Int64 = 25_000_000

  let loop: any EventLoop
  let logger: Logger
  private(set) var core: SerfCore
  private let listener: @Sendable (GossipEvent) -> Void
  private let publish: Publisher
  private let files: GossipFiles
  /// Nil without a tunnel.
  let tunneled: OutgoingPackets?

  private var datagrams: (any Channel)?
  private var server: (any Channel)?
  private var isVersion6 = false
  /// Those that use this one's sockets, by their labels.
  private var guests: [[UInt8]: GossipReactor] = [:]
  /// The one whose sockets this one uses.
  private(set) weak var host: GossipReactor?
  var asked: [StreamID: any Channel] = [:]
  var served: [StreamID: any Channel] = [:]
  var largeStreams: Set<StreamID> = []
  var pushPulls = PushPullQueue()
  var pushPullTimer: Scheduled<Void>?
  /// When the core began the step whose effects are being carried out.
  private(set) var stepStart = GossipInstant(nanoseconds: 0)
  var otherKeys = RefusedCallers()
  var lastServed: StreamID = 0
  var lastCallerWithOtherKey: IPAddress?
  private var timer: (at: GossipInstant, task: Scheduled<Void>)?
  private var publishedVersion: UInt64 = 0
  private var isPublishing = false
  var random = SystemRandomNumberGenerator()
  private var lastRequest: UInt64 = 0
  private var joins: [UInt64: EventLoopPromise<(Int, [(NodeAddress, GossipError)])>] = [:]
  private var queries: [UInt64: @Sendable (QueryOutcome) -> Void] = [:]
  private var keys: [UInt64: EventLoopPromise<KeyOperationResult>] = [:]
  private var leaving: [EventLoopPromise<Void>] = []
  private(set) var isStopped = false
  private var isReading = false
  private var refusals = LogThrottle()
  private(set) var metrics: GossipMetrics

  init(
    _ core: SerfCore, network: String, loop: any EventLoop, logger: Logger, files: GossipFiles,
    tunnel: (any GossipTunnel)?,
    publish: @escaping Publisher, listener: @escaping @Sendable (GossipEvent) -> Void
  ) {
    self.core = core
    metrics = GossipMetrics(network: network)
    self.loop = loop
    self.logger = logger
    self.files = files
    tunneled = tunnel.map { OutgoingPackets($0, on: loop) }
    self.publish = publish
    self.listener = listener
  }

  var codec: PacketCodec { core.swim.codec }

  var now: GossipInstant { GossipInstant(nanoseconds: Int64(clamping: NIODeadline.now().uptimeNanoseconds)) }

  // MARK: Lifecycle

  func start(datagrams: any Channel, server: any Channel) throws(GossipError) {
    self.datagrams = datagrams
    self.server = server
    if case .v6 = datagrams.localAddress { isVersion6 = true }
    let now = now
    try core.start(now)
    carryOut()
  }

  func start(beside host: GossipReactor) throws(GossipError) {
    self.host = host
    host.guests[Array(core.settings.label.utf8)] = self
    datagrams = host.datagrams
    isVersion6 = host.isVersion6
    let now = now
    try core.start(now)
    carryOut()
  }

  /// The pool that a packet or a stream is for, if that is another than this one.
  func guest(for bytes: [UInt8]) -> GossipReactor? {
    guests.isEmpty ? nil : bytes.withUnsafeBytes { try? Label.split($0).label }.flatMap { guests[$0] }
  }

  /// Passes an incoming stream on to a guest, without closing it.
  func release(_ stream: StreamID) { closed(stream, .serving) }

  func stop() -> EventLoopFuture<Void> {
    isStopped = true
    timer?.task.cancel()
    pushPullTimer?.cancel()
    tunneled?.stop()
    for channel in asked.values { channel.close(promise: nil) }
    for channel in served.values { channel.close(promise: nil) }
    for promise in joins.values { promise.fail(GossipError.notRunning) }
    for promise in keys.values { promise.fail(GossipError.notRunning) }
    for promise in leaving { promise.succeed() }
    for outcome in queries.values { outcome(.finished) }
    joins = [:]
    keys = [:]
    queries = [:]
    leaving = []
    core.flushSnapshot()
    for effect in core.drain() { carryOut(effect) }
    if let host {
      host.guests[Array(core.settings.label.utf8)] = nil
      return loop.makeSucceededVoidFuture()
    }
    let closing = [datagrams, server].compactMap { $0?.close() }
    return EventLoopFuture.andAllComplete(closing, on: loop)
  }

  // MARK: Steps

  /// Runs a step of the core and executes its effects.
  func step(_ body: (inout SerfCore, GossipInstant) -> Void) {
    guard !isStopped else { return }
    let start = MetricClock.now
    stepStart = now
    body(&core, stepStart)
    carryOut()
    metrics.stepEnded(core.swim.tally, since: start)
    if metrics.needsSample(at: start) { metrics.sample(core, at: start) }
  }

  private func carryOut() {
    let effects = core.drain()
    publishIfNeeded(completes: effects.contains { $0.completesRequest })
    for effect in effects { carryOut(effect) }
    if !isReading { datagrams?.flush() }
    schedule()
  }

  private func publishIfNeeded(completes: Bool) {
    let hasChanged = core.membersVersion != publishedVersion
    guard hasChanged, !completes, core.members.count > Self.immediateMembersMax else {
      publishedVersion = core.membersVersion
      let status = Status(
        statistics: core.statistics, coordinate: core.ownCoordinate, keyring: core.swim.codec.keyring,
        lastCallerWithOtherKey: lastCallerWithOtherKey, lastNamesake: core.lastNamesake)
      return publish(status, hasChanged ? core.members : nil)
    }
    guard !isPublishing else { return }
    isPublishing = true
    let bound = NIOLoopBound(self, eventLoop: loop)
    loop.scheduleTask(in: Self.publishPause) {
      bound.value.isPublishing = false
      bound.value.publishIfNeeded(completes: true)
    }
  }

  private func schedule() {
    guard !isStopped, var deadline = core.nextDeadline else { return }
    if host != nil { deadline = deadline.roundedUp(toMultipleOf: Self.guestTimerStep) }
    if let timer {
      if timer.at <= deadline { return }
      timer.task.cancel()
    }
    let bound = NIOLoopBound(self, eventLoop: loop)
    let task = loop.scheduleTask(deadline: .uptimeNanoseconds(UInt64(clamping: deadline.nanoseconds))) {
      bound.value.timer = nil
      bound.value.step { core, now in core.tick(now) }
    }
    timer = (deadline, task)
  }

  private func carryOut(_ effect: GossipEffect) {
    switch effect {
    case .network(let effect): carryOut(effect)
    case .deliver(let event):
      metrics.count(event)
      listener(event)
    case .joinFinished(let request, let joined, let failures):
      joins.removeValue(forKey: request)?.succeed((joined, failures))
    case .query(let request, let outcome):
      queries[request]?(outcome)
      if outcome == .finished { queries[request] = nil }
    case .keysFinished(let request, let result): keys.removeValue(forKey: request)?.succeed(result)
    case .persistKeys(let token, let texts): keep(token, texts)
    case .appendSnapshot(let bytes): files.appendSnapshot(bytes)
    case .replaceSnapshot(let bytes): files.replaceSnapshot(bytes)
    case .leaveFinished:
      for promise in leaving { promise.succeed() }
      leaving = []
    case .log(let level, let text): log(level, text)
    }
  }

  private func keep(_ token: UInt64, _ texts: [String]) {
    let bound = NIOLoopBound(self, eventLoop: loop)
    files.persistKeys(texts) { [loop] problem in
      loop.execute { bound.value.step { core, now in core.keysPersisted(token, problem: problem, now) } }
    }
  }

  private func log(_ level: GossipLogLevel, _ text: String) {
    switch level {
    case .debug: logger.debug("\(text)")
    case .info: logger.info("\(text)")
    case .warning: logger.warning("\(text)")
    case .error: logger.error("\(text)")
    }
  }

  /// Logs a rejected message, throttled: peers may send any number of them.
  func note(_ text: String, _ metadata: Logger.Metadata) {
    guard let suppressed = refusals.admit(now: UInt64(clamping: now.nanoseconds)) else { return }
    logger.warning(
      "\(text)", metadata: suppressed > 0 ? metadata.merging(["others": "\(suppressed)"]) { $1 } : metadata)
  }

  // MARK: Datagrams

  func received(_ packet: [UInt8], from sender: NodeAddress) {
    isReading = true
    if let guest = guest(for: packet) {
      guest.received(packet, from: sender)
      // This one sends the answers, too.
      guest.isReading = false
      return
    }
    metrics.packetBytesReceived.increment(by: packet.count)
    do throws(GossipError) {
      let content = try codec.open(packet)
      step { core, now in core.received(content, from: sender, now) }
    } catch {
      note("gossip packet dropped", ["error": "\(error)", "from": "\(sender)"])
    }
  }

  /// The packets of one read are answered together.
  func readingEnded() {
    isReading = false
    datagrams?.flush()
  }

  private func carryOut(_ effect: NetworkEffect) {
    switch effect {
    case .send(let message, let recipient, let checksum): send(message, to: recipient, checksum: checksum)
    case .open(let stream, let recipient, let message, let timeout): open(stream, to: recipient, message, timeout)
    case .answer(let streams, let message): answer(streams, message)
    case .close(let stream):
      asked.removeValue(forKey: stream)?.close(promise: nil)
      served.removeValue(forKey: stream)?.close(promise: nil)
    }
  }

  private func send(_ message: [UInt8], to recipient: GossipRecipient, checksum: Bool) {
    guard let packet = try? codec.seal(message, checksum: checksum, using: &random) else { return }
    metrics.packetBytesSent.increment(by: packet.count)
    if let tunneled, tunneled.tunnel.isNeeded(for: recipient.name) {
      return tunneled.send(packet, to: recipient.name) { [self] in note("gossip packet not sent", ["error": "\($0)"]) }
    }
    guard let datagrams, let remote = recipient.address.socketAddress(asVersion6: isVersion6) else { return }
    // No promise is needed: packets may get lost anyway.
    datagrams.write(
      AddressedEnvelope(remoteAddress: remote, data: datagrams.allocator.buffer(bytes: packet)), promise: nil)
  }

  // MARK: Requests

  private func nextRequest() -> UInt64 {
    lastRequest &+= 1
    return lastRequest
  }

  func join(
    _ nodes: [GossipRecipient], ignoresOldEvents: Bool
  ) -> EventLoopFuture<(Int, [(NodeAddress, GossipError)])> {
    guard !isStopped else { return loop.makeFailedFuture(GossipError.notRunning) }
    let promise = loop.makePromise(of: (Int, [(NodeAddress, GossipError)]).self)
    let request = nextRequest()
    joins[request] = promise
    step { core, now in core.join(request, nodes, ignoresOldEvents: ignoresOldEvents, now) }
    return promise.futureResult
  }

  func leave() -> EventLoopFuture<Void> {
    if isStopped { return loop.makeSucceededVoidFuture() }
    if case .left = core.life { return loop.makeSucceededVoidFuture() }
    let promise = loop.makePromise(of: Void.self)
    leaving.append(promise)
    step { core, now in core.leave(now) }
    return promise.futureResult
  }

  func forceLeave(_ name: String, prune: Bool) {
    step { core, now in core.forceLeave(name, prune: prune, now) }
  }

  func setKeyring(_ keyring: GossipKeyring) { step { core, _ in core.swim.codec.keyring = keyring } }

  func setVerification(incoming: Bool, outgoing: Bool) {
    step { core, _ in
      core.swim.codec.verifiesIncoming = incoming
      core.swim.codec.verifiesOutgoing = outgoing
    }
  }

  func setTags(_ tags: [String: String]) {
    attempt("tags") { (core, now) throws(GossipError) in try core.setTags(tags, now) }
  }

  func fire(_ name: String, _ payload: [UInt8], coalesces: Bool) {
    attempt("event") { (core, now) throws(GossipError) in
      try core.fire(name, payload, coalesces: coalesces, now)
    }
  }

  func query(
    _ name: String, _ payload: [UInt8], _ options: QueryOptions, _ outcome: @escaping @Sendable (QueryOutcome) -> Void
  ) throws(GossipError) {
    if isStopped { throw .notRunning }
    let request = nextRequest()
    queries[request] = outcome
    do throws(GossipError) {
      try core.query(request, name, payload, options, now)
    } catch {
      queries[request] = nil
      throw error
    }
    carryOut()
  }

  func respond(_ key: QueryKey, _ payload: [UInt8]) throws(GossipError) {
    if isStopped { throw .notRunning }
    try core.respond(key, payload, now)
    carryOut()
  }

  func keys(_ operation: KeyOperation, relayFactor: UInt8) throws(GossipError) -> EventLoopFuture<KeyOperationResult> {
    if isStopped { throw .notRunning }
    let request = nextRequest()
    let promise = loop.makePromise(of: KeyOperationResult.self)
    keys[request] = promise
    do throws(GossipError) {
      try core.keys(request, operation, relayFactor: relayFactor, now)
    } catch {
      keys.removeValue(forKey: request)?.fail(error)
    }
    carryOut()
    return promise.futureResult
  }

  private func attempt(
    _ what: String, _ body: (inout SerfCore, GossipInstant) throws(GossipError) -> Void
  ) {
    guard !isStopped else { return }
    do throws(GossipError) {
      try body(&core, now)
    } catch {
      logger.error("gossip \(what) failed", metadata: ["error": "\(error)"])
    }
    carryOut()
  }
}

extension GossipEffect {
  /// Whether it completes a request whose caller may then read the members.
  fileprivate var completesRequest: Bool {
    switch self {
    case .joinFinished, .leaveFinished: true
    default: false
    }
  }
}
