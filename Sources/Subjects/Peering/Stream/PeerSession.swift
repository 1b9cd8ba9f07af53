import Basics
import Logging
import Model
import NIOCore
import ProconsulGRPC
import ProconsulKernel
import ProconsulStore

/// One open stream, in either role: sends what `Exporter` decides, and logs what `Importer` plans.
final class PeerSession: @unchecked Sendable {
  // Sendable: used on the peering loop only.

  enum Ending {
    /// The peer has deleted the peering.
    case terminated
    case failed(GRPCStatus)
    /// By this cluster.
    case closed
  }

  private static let heartbeatInterval = TimeAmount.seconds(15)
  /// Heartbeat intervals without any message, after which the stream ends.
  private static let silentIntervalsMax = 8
  /// Resources that are evaluated, or messages that are read, before other streams get their turn.
  private static let turn = 256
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
  private var watches: [Exporter.Resource: Watch] = [:]
  /// Taken from the connection, but not admitted to the batch that is being written.
  private var held: PeerMessage.Response?
  /// A refused bundle becomes valid once the owner of its trust domain has announced the same roots.
  private var refusedBundle: PeerMessage.Response?
  private var refusals = StreamRefusals()
  private var throttle = LogThrottle()
  private var isWriting = false
  private var isScheduled = false
  private var silentIntervals = 0
  private var timer: RepeatedTask?
  private var ending: Ending?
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
      connection.send(PeerMessage(request: .init(peeringID: peering.peerID, typeURL: type.url)))
    }
    timer = context.loop.scheduleRepeatedTask(initialDelay: Self.heartbeatInterval, delay: Self.heartbeatInterval) {
      [self] _ in tick()
    }
    connection.onChange = { [self] in proceed() }
    proceed()
  }

  /// Tells the peer that this cluster has deleted the peering.
  func terminate() {
    connection.send(PeerMessage(terminated: EmptyMessage()))
    close(.ok)
  }

  func close(_ status: GRPCStatus) { end(.closed, status) }

  private func fail(_ status: GRPCStatus) { end(.failed(status), status) }

  private func end(_ reason: Ending, _ status: GRPCStatus) {
    guard ending == nil else { return }
    ending = reason
    timer?.cancel()
    connection.close(status)
    for watch in watches.values { context.store.cancel(watch) }
    watches = [:]
    report {
      $0.isConnected = false
      if isConfirmed { $0.disconnectedAt = context.now() }
    }
    finish()
  }

  private func finish() {
    guard let ending, !isWriting else { return }
    onEnd.take()?(ending)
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

  private func tick() {
    // An acceptor subscribes at once. A server that hangs must not keep the dialer from the others.
    guard isConfirmed else { return fail(GRPCStatus(.deadlineExceeded, "the peer has not answered within 15 s")) }
    silentIntervals += 1
    if silentIntervals >= Self.silentIntervalsMax {
      return fail(GRPCStatus(.deadlineExceeded, "the peer has sent no heartbeat for two minutes"))
    }
    connection.send(PeerMessage(heartbeat: EmptyMessage()))
    guard !isWriting, let bundle = refusedBundle else { return }
    var batch = Importer.Batch()
    if plan(bundle, into: &batch) == nil { write(batch, answers: []) }
  }

  private func proceed() {
    if ending == nil, !isWriting { receive() }
    if ending == nil { export() }
    if connection.isClogged { fail(GRPCStatus(.resourceExhausted, "the peer does not read the stream")) }
  }

  private func proceedLater() {
    guard !isScheduled else { return }
    isScheduled = true
    context.loop.execute { [self] in
      isScheduled = false
      proceed()
    }
  }

  // MARK: Exporting

  private func export() {
    for _ in 0..<Self.turn {
      let state = context.store.current
      guard connection.canSend, let step = exporter.next(in: state) else { return }
      for resource in step.dropped + [step.resource] {
        if let watch = watches.removeValue(forKey: resource) { context.store.cancel(watch) }
      }
      let resource = step.resource
      watches[resource] = context.store.register(step.watch, seen: state) { [weak self, loop = context.loop] _ in
        loop.execute { [weak self] in self?.changed(resource) }
      }
      if watches[resource] == nil { exporter.changed(resource) }
      if let response = step.response { send(response) }
      if !step.dropped.isEmpty { forgetRefusals(except: exporter.names.services, .outgoing) }
    }
    proceedLater()
  }

  private func changed(_ resource: Exporter.Resource) {
    exporter.changed(resource)
    proceedLater()
  }

  private func send(_ response: PeerMessage.Response) {
    // The peer would end the stream, and with it the exports of all other services.
    guard response.resource?.content.bytes.count ?? 0 <= Self.resourceBytesMax else {
      return note(response.id, .outgoing, refusal: "it is larger than the 8 MiB that a peer accepts")
    }
    connection.send(PeerMessage(response: response))
    refusals.sent(response)
    PeeringMetrics.sent.increment()
    report {
      $0.status.lastSend = WallClock.now()
      $0.status.exportedServices = exporter.names.services
    }
  }

  // MARK: Importing

  private func receive() {
    var batch = Importer.Batch()
    var answers: [PeerMessage.Request] = []
    var isDrained = false
    for _ in 0..<Self.turn where ending == nil && !isDrained && held.map(batch.admits) != false {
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
    guard ending == nil else { return }
    if !answers.isEmpty { return write(batch, answers: answers) }
    if !isDrained { proceedLater() }
  }

  private func handle(_ event: PeerEvent) {
    guard case .message(let bytes) = event else {
      if case .closed(let status) = event {
        fail(status.code == .ok ? GRPCStatus(.unknown, "stream ended unexpectedly") : status)
      }
      return
    }
    guard let message = try? PeerMessage(protobuf: bytes) else {
      return fail(GRPCStatus(.internal, "a message of the stream does not decode"))
    }
    silentIntervals = 0
    if message.terminated != nil { return end(.terminated, .ok) }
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
    func refuse(_ reason: String) { fail(GRPCStatus(.invalidArgument, reason)) }
    guard let type = ResourceType(url: request.typeURL) else {
      return refuse("subscription request to unknown resource URL: \(request.typeURL.excerpt)")
    }
    // The list is sent before it is subscribed to, so its acknowledgement may come first.
    if subscriptions.contains(type) || type == .serviceList && !request.nonce.isEmpty {
      guard let id = refusals.answered(request.nonce) else { return }
      if let refusal = request.refusal { exporter.refused(because: refusal.message) }
      return note(id, .outgoing, refusal: request.refusal.map { "the peer says: \($0.message.excerpt)" })
    }
    guard request.nonce.isEmpty, request.refusal == nil else {
      return refuse("the first request for a type of resource must have neither a nonce nor an error")
    }
    guard request.peeringID.isEmpty || request.peeringID == peering.id else {
      return refuse("the subscription names another peering")
    }
    subscriptions.insert(type)
    exporter.subscribe(to: type)
  }

  private func plan(_ response: PeerMessage.Response, into batch: inout Importer.Batch) -> ResourceRefusal? {
    let state = context.store.current
    var importer = importer.take() ?? Importer(peering, in: state)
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
    note(response.id, .incoming, refusal: refusal?.message)
    return refusal
  }

  /// Logs a batch, then removes the nodes that it has left empty, and then answers the peer.
  private func write(_ batch: Importer.Batch, answers: [PeerMessage.Request]) {
    isWriting = true
    commit(batch.commands) { [self] in
      commit(importer?.removals(ofVacated: batch.vacatedNodes, in: context.store.current) ?? []) { [self] in
        isWriting = false
        report { $0.status.importedServices = importer?.listed ?? [] }
        for answer in answers { connection.send(PeerMessage(request: answer)) }
        proceedLater()
      }
    }
  }

  /// A peer repeats nothing on the same stream, so a lost command ends it. The next stream begins with everything.
  private func commit(_ commands: [Command], then proceed: @escaping () -> Void) {
    PeeringMetrics.commands.increment(by: commands.count)
    context.commit(commands[...], while: { [self] in ending == nil }) { [self] error in
      if let error { fail(GRPCStatus(.unavailable, "cannot store what the peer has sent: \(error)")) }
      guard ending != nil else { return proceed() }
      isWriting = false
      finish()
    }
  }

  private func forgetRefusals(except services: [String], _ direction: StreamRefusals.Direction) {
    refusals.keep(only: services, direction)
    report { $0.refusal = refusals.first }
  }

  private func note(_ id: String, _ direction: StreamRefusals.Direction, refusal: String?) {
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
