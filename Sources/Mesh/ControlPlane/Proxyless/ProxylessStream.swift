import Logging
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulXDS
import Synchronization

/// The xDS stream of one gRPC client. After each request, each change of an input and each check of the token, it
/// reads what the client's names stand for, and sends what is new.
final class ProxylessStream: GRPCCallHandler, Sendable {
  private typealias ServiceKey = SharedComputations<ProxylessService.Subject, ServiceOutcome>.Key
  private typealias EndpointKey = SharedComputations<ProxylessEndpoints, EndpointOutcome>.Key

  /// In the metadata of the call, or in that of the node.
  static let tokenKey = "x-consul-token"
  /// The key in the node's metadata that names the certificate provider.
  private static let providerKey = "x-consul-certificate-provider"
  /// How long to wait for the first request and for the servers. `check` adds up to 5 s, and after 15 s a client would
  /// conclude that its service does not exist.
  private static let patience = TimeAmount.seconds(8)

  /// State that only the event loop is allowed to access.
  private final class Confined {
    /// The client's own token; "" for the agent's default.
    var token: String
    /// Nil until the first request.
    var nodeID: String?
    var namespace = ""
    var partition = ""
    var provider: CertificateProvider?
    /// Nil until the token has been looked up.
    var access: ProxyAccess?
    var isLookingUpToken = false
    var delivery = ProxylessDelivery()
    var resources = ProxylessResources()
    var followedServices: Set<ServiceKey> = []
    var followedEndpoints: Set<EndpointKey> = []
    var hasResponded = false
    /// Nil while nothing is pending.
    var waitsSince: NIODeadline? = .now()

    init(token: String) {
      self.token = token
    }
  }

  private let service: ProxylessService
  private let call: GRPCServerCall
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }
  private let isRefreshDue = Atomic(false)

  init(_ service: ProxylessService, _ call: GRPCServerCall, token: String) {
    self.service = service
    self.call = call
    box = .makeBoxSendingValue(Confined(token: token), eventLoop: call.loop)
  }

  // MARK: The client

  func received(_ message: ByteBuffer) {
    do throws(GRPCStatus) {
      let request = try DiscoveryRequest(message: message.readableBytesView)
      if confined.nodeID == nil { try begin(request.node ?? EnvoyNode()) }
      if let rejection = try confined.delivery.received(request) {
        service.log.warn(
          "a gRPC client rejected its configuration",
          ["client": "\(confined.nodeID ?? "")", "type": "\(rejection.type.plural)", "reason": "\(rejection.reason)"])
      }
      scheduleRefresh()
    } catch {
      finish(error)
    }
  }

  private func begin(_ node: EnvoyNode) throws(GRPCStatus) {
    guard node.userAgent != "envoy" else {
      throw GRPCStatus(.unimplemented, "state-of-the-world xDS is for gRPC clients; Envoy needs api_type DELTA_GRPC")
    }
    confined.nodeID = node.id.shortened(to: 256)
    confined.namespace = node.namespace
    confined.partition = node.partition
    confined.provider = CertificateProvider(instance: node.metadata[Self.providerKey].shortened(to: 256))
    if service.tenancy != nil, let problem = Scope(namespace: node.namespace, partition: node.partition).nameProblem {
      throw GRPCStatus(.invalidArgument, problem)
    }
    if confined.token.isEmpty { confined.token = node.metadata[Self.tokenKey] }
    lookUpToken()
  }

  func receivedEnd() { finish(.ok) }

  func becameWritable() { scheduleRefresh() }

  func ended() { release() }

  /// Rechecks the token and handles timeouts.
  func check() {
    call.onLoop { [self] in
      guard call.isOpen else { return release() }
      if confined.nodeID != nil { lookUpToken() }
      guard confined.access == nil, isOverdue else { return }
      let reason = confined.nodeID == nil ? "the client has sent no request" : "no server has answered about the token"
      finish(GRPCStatus(.unavailable, reason))
    }
  }

  func end(_ status: GRPCStatus) { call.onLoop { [self] in finish(status) } }

  private func finish(_ status: GRPCStatus) {
    call.finish(status)
    release()
  }

  private func release() {
    follow(services: [], endpoints: [])
    service.remove(self)
  }

  private var isOverdue: Bool { confined.waitsSince.map { NIODeadline.now() - $0 > Self.patience } ?? false }

  private func lookUpToken() {
    guard !confined.isLookingUpToken, let token = confined.token.isEmpty ? service.defaultToken : confined.token else {
      return
    }
    confined.isLookingUpToken = true
    let access = ProxyAccess(resolver: service.resolver, token: token)
    access.check(nil, on: call.loop) { [self] _ in
      confined.isLookingUpToken = false
      self.confined.access = access.in(confined.namespace, confined.partition, agent: service.tenancy)
      scheduleRefresh()
    }
  }

  // MARK: Responses

  /// On any thread. Causes that arrive together share one refresh.
  private func scheduleRefresh() {
    if isRefreshDue.exchange(true, ordering: .acquiringAndReleasing) { return }
    call.loop.execute { [self] in
      _ = isRefreshDue.exchange(false, ordering: .acquiringAndReleasing)
      refresh()
    }
  }

  private func refresh() {
    guard call.isOpen, let access = confined.access else { return }
    do throws(GRPCStatus) {
      try updateResources(access)
    } catch {
      return finish(error)
    }
    if let refusal = access.refusal(of: nil) ?? confined.resources.refusal {
      // A client outlives its stream with what it has, so it loses its endpoints first. A new stream gets only the
      // status: clients show that to the caller, and pause before the next attempt.
      if confined.hasResponded { respond() }
      return finish(refusal)
    }
    if call.isWritable { respond() }
    if isOverdue, let pending = confined.resources.pendingServices.first {
      let advice = "check that the servers are reachable, and that connect.enabled is true there"
      return finish(GRPCStatus(.unavailable, "no discovery chain for \(pending.goQuoted); \(advice)"))
    }
    confined.waitsSince = confined.resources.isWaiting ? confined.waitsSince ?? .now() : nil
  }

  private func respond() {
    for response in confined.delivery.responses(confined.resources.lookup) {
      call.send(ByteBuffer(grpcMessage: response.encoded))
      confined.hasResponded = true
    }
  }

  private func updateResources(_ access: ProxyAccess) throws(GRPCStatus) {
    var services: Set<ServiceKey> = []
    var endpoints: Set<EndpointKey> = []
    defer { follow(services: services, endpoints: endpoints) }
    try confined.resources.update(for: confined.delivery, isPatient: !isOverdue) { name in
      // The servers check this, too. A token without the permission must not make the agent watch anything.
      let server = ProxylessServer(listener: name)
      if let refusal = access.refusal(of: server.map { .serviceWrite($0.service) } ?? .serviceRead(name)) {
        return .refused(refusal)
      }
      if server != nil, confined.provider == nil {
        return .refused(GRPCStatus(.invalidArgument, "a server needs \(Self.providerKey) in the metadata of its node"))
      }
      let subject = ProxylessService.Subject(
        service: ServiceName(server?.service ?? name, in: access.scope), server: server, provider: confined.provider)
      let key = ServiceKey(subject: subject, token: access.token)
      services.insert(key)
      return service.services.read(key, for: self) { [self] _ in scheduleRefresh() }
    } instances: { cluster in
      let key = EndpointKey(subject: cluster, token: access.token)
      endpoints.insert(key)
      return service.endpoints.read(key, for: self) { [self] _ in scheduleRefresh() }
    }
  }

  /// Releases all others.
  private func follow(services: Set<ServiceKey>, endpoints: Set<EndpointKey>) {
    for key in confined.followedServices.subtracting(services) { service.services.release(key, self) }
    for key in confined.followedEndpoints.subtracting(endpoints) { service.endpoints.release(key, self) }
    confined.followedServices = services
    confined.followedEndpoints = endpoints
  }
}
