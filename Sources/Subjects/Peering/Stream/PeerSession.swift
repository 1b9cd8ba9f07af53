import ProconsulSystem
import Basics
import Logging
import Model
import NIOCore
import ProconsulGRPC
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry

/// One open stream, in either role: sends what `Exporter` decides, and commits what `Importer` plans. It belongs to the peering
/// loop.
final class PeerSession {
  enum Ending {
    /// By this cluster.
    case closed(GRPCStatus)
    case failed(GRPCStatus)
    case deletedByPeer

    /// The status that is sent to the peer.
    var status: GRPCStatus {
      switch self {
      case .closed(let status), .failed(let status): status
      case .deletedByPeer: .ok
      }
    }
  }

  private enum Phase {
    /// The session receives and sends.
    case open
    /// The session only sends, while a received batch is being committed.
    case committing
    /// The stream is closed, but commands are still on their way to the log.
    case draining(Ending)
    case ended
  }

  private static let heartbeatInterval = TimeAmount.seconds(15)
  /// Heartbeat intervals without any message, after which the stream ends.
  private static let silentIntervalsMax = 8
  /// Resources that are evaluated, or messages that are read, before other streams get their turn.
  private static let stepsPerTurn = 256
  /// The largest message that peers accept, less room for what surrounds a resource.
  private static let resourceBytesMax = (8 << 20) - 4096

  let peering: Peering
  /// Whether the peer has answered, which tells a dialer that it was accepted.
  private(set) var isConfirmed = false
  private let connection: PeerConnection
  private let context: PeeringContext
  private let logger: Logger
  private var exporter: Exporter
  /// Made when the first resource arrives, since it reads all that was imported.
  private var importer: Importer?
  private var subscriptions: Set<ResourceType> = []
  private var watches: [Exporter.Resource: StateWatch] = [:]
  /// Taken from the connection, but not admitted to the batch that is being written.
  private var held: PeerMessage.Response?
  /// A refused bundle becomes valid once the owner of its trust domain has announced the same roots.
  private var refusedBundle: PeerMessage.Response?
  private var removalWatch: StateWatch?
  private var refusals = StreamRefusals()
  private var throttle = LogThrottle()
  private var phase = Phase.open
  private var isPumpScheduled = false
  private var silentIntervals = 0
  private var timer: RepeatedTask?
  /// Called once the stream has ended and none of its commands is on its way.
  private var onEnd: ((Ending) -> Void)?

  init(_ peering: Peering, _ connection: PeerConnection, _ context: PeeringContext, onEnd: @escaping (Ending) -> Void) {
    self.peering = peering
    self.connection = connection
    self.context = context
    self.onEnd = onEnd
    logger = context.logger(for: peering)
    exporter = Exporter(peer: peering.name, datacenter: context.datacenter)
  }

  func start() {
    if !peering.isDialer { confirm() }
    for type in Importer.subscriptions(of: peering) {
      connection.send(
        PeerMessage(
          request: .init(peeringID: peering.peerID, typeURL: type.url, acceptsNamespaces: context.acceptsNamespaces)))
    }
    let tick = context.loop.confined { [self] in heartbeatTimerFired() }
    timer = context.loop.scheduleRepeatedTask(initialDelay: Self.heartbeatInterval, delay: Self.heartbeatInterval) {
      _ in tick()
    }
    watchRemovals()
    connection.onChange = { [self] in pump() }
    pump()
  }

  /// Tells the peer that this cluster has deleted the peering, and ends the stream.
  func announceDeletion() {
    connection.send(PeerMessage(terminated: EmptyMessage()))
    end(.closed(.ok))
  }

  /// Only the first call has an effect.
  func end(_ ending: Ending) {
    switch phase {
    case .open: phase = .ended
    case .committing: phase = .draining(ending)
    case .draining, .ended: return
    }
    timer?.cancel()
    connection.close(ending.status)
    for watch in watches.values { context.store.cancel(watch) }
    watches = [:]
    if let removalWatch { context.store.cancel(removalWatch) }
    report {
      $0.isConnected = false
      if isConfirmed { $0.disconnectedAt = context.now() }
    }
    if case .ended = phase { onEnd.take()?(ending) }
  }

  private var canReceive: Bool { if case .open = phase { true } else { false } }

  private var canSend: Bool {
    switch phase {
    case .open, .committing: true
    case .draining, .ended: false
    }
  }

  private func report(_ change: (inout StreamReport) -> Void) { context.reports.update(peering.id, change) }

  private func confirm() {
    guard !isConfirmed else { return }
    isConfirmed = true
    PeeringMetrics.opened.increment()
    logger.info("the peering stream is open")
    report {
      $0.isConnected = true
      $0.failure = nil
      $0.refusal = nil
    }
  }

  private func heartbeatTimerFired() {
    // An acceptor subscribes at once. A server that hangs must not keep the dialer from the others.
    guard isConfirmed else {
      return end(.failed(GRPCStatus(.deadlineExceeded, "the peer has not answered within 15 s")))
    }
    silentIntervals += 1
    if silentIntervals >= Self.silentIntervalsMax {
      return end(.failed(GRPCStatus(.deadlineExceeded, "the peer has sent no heartbeat for two minutes")))
    }
    connection.send(PeerMessage(heartbeat: EmptyMessage()))
    guard canReceive, let bundle = refusedBundle else { return }
    var batch = Importer.Batch()
    if plan(bundle, into: &batch) == nil { write(batch, answers: []) }
  }

  /// Moves messages in both directions, for one turn.
  private func pump() {
    if canReceive { receive() }
    if canSend { export() }
    if connection.isClogged { end(.failed(GRPCStatus(.resourceExhausted, "the peer does not read the stream"))) }
  }

  private func schedulePump() {
    guard !isPumpScheduled else { return }
    isPumpScheduled = true
    context.loop.assumeIsolated().execute { [self] in
      isPumpScheduled = false
      pump()
    }
  }

  // MARK: Exporting

  private func export() {
    for _ in 0..<Self.stepsPerTurn {
      let state = context.current
      guard connection.canSend, let step = exporter.next(in: state) else { return }
      for resource in step.dropped + [step.resource] {
        if let watch = watches.removeValue(forKey: resource) { context.store.cancel(watch) }
      }
      let resource = step.resource
      let wake = context.loop.hopping { [weak self] (_: Bool) in self?.changed(resource) }
      watches[resource] = context.store.register(step.watch, seen: state, wake)
      if watches[resource] == nil { exporter.changed(resource) }
      if let response = step.response { send(response) }
      if !step.dropped.isEmpty { forgetRefusals(except: exporter.labels, .outgoing) }
      if resource == .serviceList {
        let reason =
          "the peer takes only the default namespace, unless all its servers run Proconsul with tenancy.enabled"
        record("*/*", .outgoing, refusal: exporter.withholdsNamespaces ? reason : nil)
      }
    }
    schedulePump()
  }

  private func changed(_ resource: Exporter.Resource) {
    exporter.changed(resource)
    schedulePump()
  }

  private func send(_ response: PeerMessage.Response) {
    // The peer would end the stream, and with it the exports of all other services.
    guard response.resource?.content.bytes.count ?? 0 <= Self.resourceBytesMax else {
      return record(response.label, .outgoing, refusal: "it is larger than the 8 MiB that a peer accepts")
    }
    connection.send(PeerMessage(response: response))
    refusals.sent(response)
    PeeringMetrics.sent.increment()
    report {
      $0.status.lastSend = WallClock.now()
      $0.status.exportedServices = exporter.labels
    }
  }

  // MARK: Importing

  /// Imports are deleted with the local namespace of the same name, and a peer sends them again only on a new stream.
  private func watchRemovals() {
    guard context.hasTenancy, canSend else { return }
    let state = context.current
    if canReceive, importer?.hasLostNamespace(in: state) == true {
      return end(.closed(GRPCStatus(.unavailable, "a namespace with imported services was deleted")))
    }
    if let removalWatch { context.store.cancel(removalWatch) }
    let wake = context.loop.hopping { [weak self] (_: Bool) in self?.watchRemovals() }
    removalWatch = context.store.register([.namespaces], seen: state, wake)
    if removalWatch == nil { wake(true) }
  }

  private func receive() {
    var batch = Importer.Batch()
    var answers: [PeerMessage.Request] = []
    var isDrained = false
    for _ in 0..<Self.stepsPerTurn {
      let hasToWaitForNextBatch = held.map { !batch.admits($0) } ?? false
      guard canReceive, !isDrained, !hasToWaitForNextBatch else { break }
      if let response = held.take() {
        PeeringMetrics.received.increment()
        answers.append(.init(nonce: response.nonce, typeURL: response.typeURL, refusal: plan(response, into: &batch)))
        if batch.count >= PeeringContext.window { break }
      } else if let event = connection.take() {
        handle(event)
      } else {
        isDrained = true
      }
    }
    guard canReceive else { return }
    if !answers.isEmpty { return write(batch, answers: answers) }
    if !isDrained { schedulePump() }
  }

  private func handle(_ event: PeerEvent) {
    switch event {
    case .message(let bytes): handle(bytes)
    case .closed(let status):
      end(.failed(status.code == .ok ? GRPCStatus(.unknown, "stream ended unexpectedly") : status))
    }
  }

  private func handle(_ bytes: [UInt8]) {
    guard let message = try? PeerMessage(protobuf: bytes) else {
      return end(.failed(GRPCStatus(.internal, "a message of the stream cannot be decoded")))
    }
    silentIntervals = 0
    if message.terminated != nil { return end(.deletedByPeer) }
    confirm()
    if let response = message.response {
      held = response
    } else if let request = message.request {
      handle(request)
    } else if message.heartbeat != nil {
      report { $0.status.lastHeartbeat = WallClock.now() }
    }
    if message.request == nil { report { $0.status.lastReceive = WallClock.now() } }
  }

  private func handle(_ request: PeerMessage.Request) {
    func refuse(_ reason: String) { end(.failed(GRPCStatus(.invalidArgument, reason))) }
    guard let type = ResourceType(url: request.typeURL) else {
      return refuse("subscription request to unknown resource URL: \(request.typeURL.excerpt)")
    }
    // The list is sent before it is subscribed to, so its acknowledgement may come first.
    let isEarlyAcknowledgement = type == .serviceList && !request.nonce.isEmpty
    if subscriptions.contains(type) || isEarlyAcknowledgement {
      guard let id = refusals.answered(request.nonce) else { return }
      return record(id, .outgoing, refusal: request.refusal.map { "the peer says: \($0.message.excerpt)" })
    }
    guard request.nonce.isEmpty, request.refusal == nil else {
      return refuse("the first request for a type of resource must have neither a nonce nor an error")
    }
    guard request.peeringID.isEmpty || request.peeringID == peering.id else {
      return refuse("the subscription names another peering")
    }
    subscriptions.insert(type)
    if type == .service { exporter.peerAcceptsNamespaces = request.acceptsNamespaces }
    exporter.subscribe(to: type)
  }

  private func plan(_ response: PeerMessage.Response, into batch: inout Importer.Batch) -> ResourceRefusal? {
    let state = context.current
    var importer = importer.take() ?? Importer(peering, in: state, acceptsNamespaces: context.acceptsNamespaces)
    var refusal: ResourceRefusal?
    do throws(ResourceRefusal) {
      try importer.plan(response, in: state, into: &batch)
    } catch {
      refusal = error
      PeeringMetrics.refused.increment()
    }
    self.importer = importer
    if response.typeURL == ResourceType.trustBundle.url { refusedBundle = refusal == nil ? nil : response }
    if response.typeURL == ResourceType.serviceList.url, refusal == nil {
      forgetRefusals(except: importer.listed, .incoming)
    }
    record(response.label, .incoming, refusal: refusal?.message)
    return refusal
  }

  /// Commits a batch, removes the nodes that it left empty, and then responds to the peer.
  private func write(_ batch: Importer.Batch, answers: [PeerMessage.Request]) {
    checkInvariant(canReceive, "one batch is committed at a time")
    phase = .committing
    commit(batch.commands) { [self] in
      commit(importer?.removals(ofVacated: batch.vacatedNodes, in: context.current) ?? []) { [self] in
        phase = .open
        report { $0.status.importedServices = importer?.listed ?? [] }
        for answer in answers { connection.send(PeerMessage(request: answer)) }
        watchRemovals()
        schedulePump()
      }
    }
  }

  /// A peer repeats nothing on the same stream, so a lost command ends it. The next stream begins with everything.
  private func commit(_ commands: [Command], then next: @escaping () -> Void) {
    PeeringMetrics.commands.increment(by: commands.count)
    context.commit(commands[...], while: { [self] in canSend }) { [self] error in
      if let error { end(.failed(GRPCStatus(.unavailable, "cannot store what the peer has sent: \(error)"))) }
      guard case .draining(let ending) = phase else { return next() }
      phase = .ended
      onEnd.take()?(ending)
    }
  }

  private func forgetRefusals(except services: [String], _ direction: StreamRefusals.Direction) {
    refusals.keep(only: services, direction)
    report { $0.refusal = refusals.first }
  }

  private func record(_ id: String, _ direction: StreamRefusals.Direction, refusal: String?) {
    let text = refusal.map { "\(id.excerpt.goQuoted) was not \(direction.rawValue): \($0)" }
    guard refusals.record(text, for: id.excerpt, direction) else { return }
    report { $0.refusal = refusals.first }
    if let text, throttle.admit(now: context.now()) != nil {
      logger.warning("a resource of the peering stream was refused", metadata: ["reason": "\(text)"])
    }
  }
}

extension String {
  /// Text from a peer, made fit for logs and responses.
  var excerpt: String { String(decoding: utf8.prefix(512), as: UTF8.self).printable() }
}
