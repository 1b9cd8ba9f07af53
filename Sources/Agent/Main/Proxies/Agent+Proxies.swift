import Model
package import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulControlPlane
import ProconsulDNS
import ProconsulGRPC
package import ProconsulKernel
import ProconsulLocalAgent
import ProconsulProxyConfiguration
package import ProconsulProxySpec
import ProconsulRPC
import ProconsulServer
import ProconsulStore
import ProconsulTelemetry
import Synchronization
import ProconsulSystem

extension Agent {
  /// Serves the configuration of proxies, and the public gRPC services.
  ///
  /// - Throws: `AgentError.listen` for an address that cannot be bound.
  func startProxies(_ configuration: RuntimeConfiguration, _ resolver: any AuthorizerResolver) async throws {
    var settings = ControlPlane.Settings(configuration)
    settings.overload = overload
    settings.auditedCalls = auditedCalls
    if let server, configuration.performance.enableXDSLoadBalancing {
      settings.load = { [members] in
        let instances = server.store.current.usage().instancesByKind
        let kinds = [
          ServiceKind.connectProxy, ServiceKind.meshGateway, ServiceKind.terminatingGateway, ServiceKind.ingressGateway,
          ServiceKind.apiGateway,
        ]
        return (
          proxies: kinds.reduce(0) { $0 + (instances[$1] ?? 0) },
          servers: members.servers.count { $0.status == .alive }
        )
      }
    }
    let plane = ControlPlane(
      settings, cache: cache, leaves: leaves, resolver: resolver,
      registrations: AgentRegistrations(local: local, configuration), on: group.next(),
      logger: LogOutput.logger("agent.envoy"))
    var grpc = GRPCSettings(configuration)
    grpc.metrics = .proxies
    var server = GRPCServer(settings: grpc)
    plane.register(in: &server)
    let services = publicServices(configuration, resolver)
    services.register(in: &server)
    var forPeers: GRPCServer?
    if let service = cluster.peerStreams {
      service.register(in: &server)
      var own = GRPCServer(settings: grpc)
      own.refusalOfOthers = GRPCStatus(.permissionDenied, "peers may call only the PeerStreamService")
      service.register(in: &own)
      forPeers = own
    }
    let listeners = try await GRPCListeners(server, forPeers: forPeers, configuration, security, on: group)
    plane.start()
    services.start(on: group.next())
    let managed = ManagedProxies(local, configuration)
    state.withLock {
      $0.proxies = ProxyService(plane: plane, services: services, listeners: listeners, managed: managed)
    }
  }

  private func publicServices(_ configuration: RuntimeConfiguration, _ resolver: any AuthorizerResolver)
    -> PublicServices
  {
    var responder: PublicServices.DNSResponder?
    if let dns {
      responder = { question, loop, completion in
        dns.answer(
          question.message, isDatagram: question.isDatagram, from: question.client,
          token: question.token.isEmpty ? nil : question.token, in: question.scope, on: loop, completion)
      }
    }
    return PublicServices(
      cluster.backend, members: members, resolver: access == nil ? nil : resolver, isDryRun: configuration.acl.dryRun,
      audit: audit, dns: responder)
  }

  package func snapshot(
    _ request: ProxySnapshotRequest, wait: TimeAmount, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<HashedSnapshot, SnapshotPending>) -> Void
  ) -> (any PendingQuery)? {
    guard let plane = state.withLock({ $0.proxies })?.plane else {
      completion(.failure(SnapshotPending()))
      return nil
    }
    return plane.snapshot(request, wait: wait, on: loop, completion)
  }

  package var proxies: [ConnectedProxy] { state.withLock { $0.proxies }?.plane.proxies ?? [] }
}

/// The control plane of proxies and its sockets.
struct ProxyService: Sendable {
  let plane: ControlPlane
  let services: PublicServices
  let listeners: GRPCListeners
  let managed: ManagedProxies

  func stop() async {
    await managed.stop()
    await listeners.stop()
    services.stop()
    plane.stop()
  }
}

extension ControlPlane.Settings {
  init(_ configuration: RuntimeConfiguration) {
    self.init()
    datacenter = configuration.datacenter
    nodeName = configuration.nodeName
    isDualStack = configuration.isDualStack
    hasTenancy = configuration.hasTenancy
    scope = configuration.scope
    domain = configuration.domainName
    allowsByDefault = configuration.allowsIntentionsByDefault
    servesCatalog = configuration.isServer
    updatesPerSecond = configuration.limits.xdsUpdateMaxPerSecond
    tracing = ProxyTracing(configuration.tracing)
  }
}

extension ProxyTracing {
  /// Nil where no collector is configured.
  init?(_ settings: RuntimeConfiguration.Tracing) {
    self.init()
    if !settings.otlpEndpoint.isEmpty {
      format = settings.otlpEncoding == .grpc ? .otlpGRPC : .otlpHTTP
      url = settings.otlpEndpoint
      headers = StringMap(settings.otlpHeaders)
    } else if !settings.zipkinURL.isEmpty {
      url = settings.zipkinURL
    } else {
      return nil
    }
    authorities = settings.caFile.isEmpty ? SystemTrust.bundle : settings.caFile
    sampleRatio = settings.sampleRatio
  }
}

extension GRPCSettings {
  /// With the configured intervals of keepalive pings.
  init(_ configuration: RuntimeConfiguration) {
    self.init()
    let performance = configuration.performance
    if performance.grpcKeepaliveInterval > .zero {
      pingInterval = .nanoseconds(performance.grpcKeepaliveInterval.nanoseconds)
    }
    if performance.grpcKeepaliveTimeout > .zero {
      pingTimeout = .nanoseconds(performance.grpcKeepaliveTimeout.nanoseconds)
    }
  }
}

/// The agent's own services, for its proxies.
private struct AgentRegistrations: LocalRegistrations {
  private let local: LocalAgent
  private let node: Node
  private let settings: ControlPlane.Settings

  init(local: LocalAgent, _ configuration: RuntimeConfiguration) {
    self.local = local
    var node = Node()
    node.node = configuration.nodeName
    node.address = configuration.addresses.advertiseLAN.description
    node.datacenter = configuration.datacenter
    node.taggedAddresses = StringMap(configuration.addresses.tagged.map { (key: $0.key, value: $0.value) })
    node.meta = configuration.shownNodeMeta
    node.locality = configuration.locality
    self.node = node
    settings = ControlPlane.Settings(configuration)
  }

  func observe(_ id: String, in scope: Scope, _ changed: @escaping @Sendable (ProxyRegistration?) -> Void)
    -> any PendingQuery
  {
    local.observe(service: id, in: scope) { found in
      changed(found.map { settings.registration(of: $0.service, on: node) })
    }
  }
}
