import Basics
import Logging
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxyConfiguration
import ProconsulProxySpec
import ProconsulTelemetry
import ProconsulXDS
import Synchronization

/// The xDS stream of one Envoy. Feeds its desired configuration (`ProxyPlan`, `SharedEndpoints`) into
/// `ResourceDelivery`.
///
///     registration, results ─▶ Computation ─▶ take(plan) ─┐
///     SharedEndpoints ─▶ endpointsChanged ────────────────┼─▶ ResourceDelivery ─▶ responses
///     Envoy's requests ─▶ received ───────────────────────┘
final class ProxyStream: GRPCCallHandler, EndpointReader, Sendable {
  /// The state that other threads read.
  struct Shared: Sendable {
    var status = ConnectedProxy()
    var registration: ProxyRegistration?
    /// The permission that the caller is known to have.
    var allowed: Permission?
    /// What this Envoy has rejected since the last retry.
    var refusals: Refusals = [:]
  }

  private struct Endpoints {
    var key: SharedEndpoints.Key
    var encoded: EncodedResource?
  }

  /// State that only the event loop is allowed to access.
  private final class Confined {
    var node: EnvoyNode?
    var registration: (any PendingQuery)?
    var computation: Computation<PlanResult>?
    var delivery = ResourceDelivery()
    var audit = AuditCoverage()
    /// The next configuration, held back until the endpoints of all its clusters are known.
    var next: ProxyPlan?
    /// The desired resources. Released once the proxy has them all, to save memory, and rebuilt on demand.
    var resources: [EnvoyResourceType: [String: EnvoyResource]]?
    var endpoints: [String: Endpoints] = [:]
    /// The time of the last progress while delivery is incomplete.
    var waitsSince: NIODeadline?
    /// The time of the last NACK; nil once the resource has been resent.
    var refusedAt: NIODeadline?
    var retries = 0
    var hasRefusedSecret = false
    /// Whether rejected resources are being resent. The previous problems stay in the status until Envoy responds.
    var isRetrying = false
    var retried: (problems: [String], closed: [String])?
  }

  private let plane: ControlPlane
  private let call: GRPCServerCall
  private let caller: ProxyAccess
  private let openedAt = NIODeadline.now()
  private let shared = Mutex(Shared())
  /// The encoder, which only the runs of the computation use.
  private let encoder = Mutex(IncrementalEncoder())
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  init(_ plane: ControlPlane, _ call: GRPCServerCall, token: String) {
    self.plane = plane
    self.call = call
    caller = ProxyAccess(resolver: plane.resolver, token: token)
    box = .makeBoxSendingValue(Confined(), eventLoop: call.loop)
  }

  var status: ConnectedProxy { shared.withLock { $0.status } }

  var access: ProxyAccess {
    var access = caller
    access.scope = shared.withLock { $0.status.scope }
    return access
  }

  // MARK: Envoy

  func received(_ message: ByteBuffer) {
    let request: DeltaDiscoveryRequest
    do throws(ProtobufError) {
      request = try DeltaDiscoveryRequest(protobuf: Array(message.readableBytesView))
    } catch {
      return call.finish(GRPCStatus(.invalidArgument, "malformed request: \(error)"))
    }
    if confined.node == nil {
      guard let node = request.node, !node.id.isEmpty else {
        return call.finish(GRPCStatus(.invalidArgument, "the first request must name the node and its id"))
      }
      begin(node)
    }
    if !request.initialVersions.isEmpty { confined.audit.mayHaveConnections = true }
    if let verdict = confined.delivery.received(request) { note(verdict) }
    deliver()
  }

  func receivedEnd() { call.finish(.ok) }

  func becameWritable() { deliver() }

  func ended() {
    confined.registration?.cancel()
    confined.computation?.stop()
    for endpoints in confined.endpoints.values { plane.endpoints.release(endpoints.key, self) }
    confined.endpoints = [:]
    plane.remove(self)
  }

  private func begin(_ node: EnvoyNode) {
    var abilities = EnvoyAbilities(extensions: node.extensions.map(\.name))
    abilities.token = access.token
    var node = node
    // The list has hundreds of names and is no longer needed.
    node.extensions = []
    self.confined.node = node
    if let refusal = node.build?.version.refusal { return call.finish(refusal) }
    shared.withLock { shared in
      shared.status.id = node.id
      shared.status.node = plane.isOwn(node.nodeName) ? "" : node.nodeName
      shared.status.envoyVersion = node.build?.version.description ?? ""
      shared.status.connectedAt = WallClock.now()
    }
    access.check(nil, on: call.loop) { [self, node, abilities] refusal in
      if let refusal { return call.finish(refusal) }
      if call.isOpen { follow(node, abilities: abilities) }
    }
  }

  /// Looks up the proxy's registration and starts building its configuration.
  private func follow(_ node: EnvoyNode, abilities: EnvoyAbilities) {
    let isLocal = plane.isOwn(node.nodeName)
    let scope = caller.in(
      node.namespace, isLocal ? plane.settings.scope.partition : node.partition, agent: plane.settings.tenancy
    ).scope
    if let problem = scope.nameProblem { return call.finish(GRPCStatus(.invalidArgument, problem)) }
    shared.withLock { $0.status.scope = scope }
    if let refusal = access.refusal(of: nil) { return call.finish(refusal) }
    // Proxies registered with this agent cannot move to another server.
    guard isLocal || plane.share.add(self) else { return call.finish(ServerShare.exceeded) }
    let computation = Computation(plane.watches, token: access.token, pace: plane.pace) {
      [weak self, plane] inputs -> PlanResult in
      guard let self else { return .unknown }
      let (registration, allowed, refusals) = shared.withLock { ($0.registration, $0.allowed, $0.refusals) }
      let current =
        isLocal || !plane.settings.servesCatalog
        ? registration : plane.registration(of: node.id, in: scope, on: node.nodeName, from: &inputs)
      return encoder.withLock {
        .make(current, allowed: allowed, without: refusals, abilities: abilities, encoder: &$0, from: &inputs)
      }
    } made: { [weak self] result in
      guard let self else { return }
      call.onLoop { self.take(result) }
    }
    self.confined.computation = computation
    guard isLocal else { return computation.run() }
    confined.registration = plane.registrations.observe(node.id, in: scope) {
      [weak self, weak computation] registration in
      self?.shared.withLock { $0.registration = registration }
      computation?.run()
    }
  }

  // MARK: Desired configuration

  private func take(_ result: PlanResult) {
    guard call.isOpen else { return }
    switch result {
    case .unknown: shared.withLock { $0.status.waitsFor = ["registration"] }
    case .waiting(let missing): shared.withLock { $0.status.waitsFor = missing.sorted() }
    case .needs(let permission):
      access.check(permission, on: call.loop) { [self] refusal in
        if let refusal { return call.finish(refusal) }
        shared.withLock { $0.allowed = permission }
        confined.computation?.run()
      }
    case .made(let plan): take(plan)
    }
  }

  private func take(_ plan: ProxyPlan) {
    if !confined.delivery.isReady { ControlPlaneMetrics.streamStart.record(Self.milliseconds(since: openedAt)) }
    shared.withLock { shared in
      shared.status.kind = plan.kind
      shared.status.service = plan.service
      shared.status.waitsFor = []
    }
    if confined.isRetrying {
      confined.retried = (plan.problems, plan.closed)
    } else {
      show(problems: plan.problems, closed: plan.closed)
    }
    report(confined.audit.blindSpots(changingTo: plan.audits, now: WallClock.now()))
    confined.next = plan
    followEndpoints(of: plan)
    let refused = EnvoyResourceType.allCases.filter { !confined.delivery[$0].refused.isEmpty }
    want()
    // A rejected resource may no longer be desired, in which case no response would refresh its status.
    for type in refused { update(type) { _ in } }
  }

  private func report(_ spots: [AuditBlindSpot]) {
    for spot in spots { plane.settings.auditedCalls.note(spot, token: caller.token) }
  }

  private func followEndpoints(of plan: ProxyPlan) {
    let confined = confined
    for (cluster, source) in plan.endpoints where confined.endpoints[cluster]?.key.source != source {
      let key = SharedEndpoints.Key(cluster: cluster, source: source, token: caller.token)
      let endpoints = Endpoints(key: key, encoded: plane.endpoints.read(key, for: self))
      if let old = confined.endpoints.updateValue(endpoints, forKey: cluster) { plane.endpoints.release(old.key, self) }
    }
    // Clusters that the proxy keeps continue to get endpoint updates.
    if plan.isIncomplete || confined.endpoints.count == plan.endpoints.count { return }
    for (cluster, old) in confined.endpoints.filter({ plan.endpoints[$0.key] == nil }) {
      confined.endpoints[cluster] = nil
      plane.endpoints.release(old.key, self)
    }
  }

  private func show(problems: [String], closed: [String]) {
    let before = status
    shared.withLock { shared in
      shared.status.problems = problems
      shared.status.closed = closed
    }
    for problem in problems where !before.problems.contains(problem) {
      log(.warning, "omitted part of the proxy's configuration", problem)
    }
    for part in closed where !before.closed.contains(part) {
      log(.error, "closed part of the proxy because it cannot be enforced", part)
    }
    if closed.isEmpty != before.closed.isEmpty { plane.countClosed() }
  }

  func endpointsChanged(_ key: SharedEndpoints.Key, _ changed: EncodedResource) {
    call.onLoop { [self] in
      guard call.isOpen, confined.endpoints[key.cluster]?.key == key else { return }
      confined.endpoints[key.cluster]?.encoded = changed
      guard confined.next == nil else { return want() }
      confined.delivery[.endpoints].want(changed.version, of: key.cluster)
      deliver()
    }
  }

  /// Waits for the endpoints of all clusters, since Envoy would otherwise stall while warming them.
  private func want() {
    guard let next = confined.next, confined.endpoints.values.allSatisfy({ $0.encoded != nil }) else { return }
    confined.resources = next.resources
    var versions = next.resources.mapValues { $0.mapValues(\.version) }
    versions[.endpoints] = confined.endpoints.compactMapValues { $0.encoded?.version }
    confined.delivery.want(versions, keepsOthers: next.isIncomplete)
    self.confined.next = nil
    deliver()
  }

  // MARK: Responses

  private func deliver() {
    guard call.isOpen, call.isWritable else { return }
    if confined.resources == nil, confined.delivery.needsResources {
      confined.computation?.run()
      return
    }
    for response in confined.delivery.responses() {
      let encoded = response.encoded { name in
        if response.type == .endpoints { return confined.endpoints[name]?.encoded }
        let resource = confined.resources?[response.type]?[name]
        return (confined.hasRefusedSecret ? resource?.distinguished(by: response.nonce) : resource).map(
          EncodedResource.init)
      }
      call.send(ByteBuffer(grpcMessage: encoded))
      update(response.type) { $0.sentAt = WallClock.now() }
      confined.waitsSince = .now()
    }
    if confined.delivery.isSettled {
      confined.resources = nil
      confined.waitsSince = nil
    }
    if confined.next == nil, !confined.delivery.awaitsAck, let (problems, closed) = confined.retried.take() {
      confined.isRetrying = false
      confined.retries = 0
      show(problems: problems, closed: closed)
    }
  }

  private func note(_ verdict: ResourceDelivery.Verdict) {
    confined.waitsSince = .now()
    switch verdict {
    case .accepted(let type): update(type) { $0.acceptedAt = WallClock.now() }
    case .refused(let type, let names, let reason):
      confined.refusedAt = .now()
      if type == .secret { confined.hasRefusedSecret = true }
      confined.isRetrying = false
      confined.retried = nil
      log(.warning, "Envoy rejected its configuration", "\(type.plural) \(names.joined(separator: ", ")): \(reason)")
      update(type) { resources in
        resources.refusedAt = WallClock.now()
        resources.refusal = reason
      }
      guard [.cluster, .listener, .routes].contains(type) else { return }
      let versions = confined.delivery[type].refused.values
      shared.withLock { for version in versions { $0.refusals[version] = $0.refusals[version] ?? reason } }
      confined.computation?.run()
    }
  }

  private func update(_ type: EnvoyResourceType, _ change: (inout DeliveredResources) -> Void) {
    let progress = confined.delivery[type]
    shared.withLock { shared in
      let place = shared.status.resources.firstIndex { $0.type == type.plural } ?? shared.status.resources.endIndex
      if place == shared.status.resources.endIndex {
        var new = DeliveredResources()
        new.type = type.plural
        shared.status.resources.append(new)
      }
      shared.status.resources[place].count = progress.known.count { $0.value != TypeProgress.absent }
      shared.status.resources[place].refused = progress.refused.keys.sorted()
      change(&shared.status.resources[place])
    }
  }

  // MARK: Time

  /// How long to wait for a subscription that Envoy should send.
  private static let subscriptionTimeout = TimeAmount.seconds(5)
  /// How long to wait for an ACK or NACK.
  private static let ackTimeout = TimeAmount.seconds(60)
  /// The delay before rejected resources are resent. It doubles each time.
  private static let backoff = Backoff(from: .seconds(4), upTo: .seconds(60))

  /// Rechecks the token and handles timeouts. Called every few seconds.
  func check() {
    call.onLoop { [self] in
      guard call.isOpen else { return }
      access.check(shared.withLock { $0.allowed }, on: call.loop) { [self] refusal in
        if let refusal { return call.finish(refusal) }
        // `consul connect envoy` reads the registration, and asks the agent for its gRPC port.
        access.willNeed {
          shared.withLock { $0.registration }.map {
            [.serviceRead($0.service.service), .agentRead(plane.settings.nodeName)]
          } ?? []
        }
      }
      if !status.node.isEmpty { report(confined.audit.blindSpotsWithoutAgent(now: WallClock.now())) }
      if let refusedAt = confined.refusedAt,
        NIODeadline.now() - refusedAt > TimeAmount(Self.backoff.delay(after: confined.retries + 1))
      {
        self.confined.refusedAt = nil
        confined.retries += 1
        confined.isRetrying = true
        shared.withLock { $0.refusals = [:] }
        confined.delivery.retry()
        confined.computation?.run()
        deliver()
      }
      guard let waitsSince = confined.waitsSince else { return }
      let waited = NIODeadline.now() - waitsSince
      if waited > Self.ackTimeout, confined.delivery.awaitsAck {
        log(.warning, "no ACK from Envoy, closing the xDS stream", "\(waited.nanoseconds / 1_000_000_000) s")
        return call.finish(GRPCStatus(.deadlineExceeded, "the last response was not acknowledged"))
      }
      if waited > Self.subscriptionTimeout, !confined.delivery.awaitsAck {
        confined.delivery.stopWaiting()
        deliver()
      }
    }
  }

  /// Makes the proxy reconnect to another server.
  func drain() { end(ServerShare.exceeded) }

  func end(_ status: GRPCStatus) { call.onLoop { [call] in call.finish(status) } }

  private static func milliseconds(since start: NIODeadline) -> Double {
    Double((NIODeadline.now() - start).nanoseconds) / 1_000_000
  }

  private func log(_ level: Logger.Level, _ text: Logger.Message, _ reason: String) {
    plane.logger.log(level: level, text, metadata: ["proxy": "\(confined.node?.id ?? "")", "reason": "\(reason)"])
  }
}

extension EnvoyResourceType {
  var plural: String {
    switch self {
    case .cluster: "clusters"
    case .endpoints: "endpoints"
    case .listener: "listeners"
    case .routes: "routes"
    case .secret: "secrets"
    case .filter: "filters"
    }
  }
}

extension EnvoyVersion {
  /// Older versions lack features that the generated configuration uses.
  static let oldest = EnvoyVersion(1, 21, 0)

  /// Why an Envoy of this version is not served; nil if it is.
  var refusal: GRPCStatus? {
    guard self < Self.oldest else { return nil }
    return GRPCStatus(.invalidArgument, MatchedPhrase.Recorded.outdatedEnvoy("\(self)"))
  }
}
