package import Logging
package import Model
package import NIOCore
import NIOHPACK
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulCA
package import ProconsulGRPC
package import ProconsulKernel
package import ProconsulMeshRules
package import ProconsulProxyConfiguration
package import ProconsulProxySpec
import ProconsulTelemetry
import Synchronization

/// # ControlPlane
///
/// Delivers configuration to proxies: watches the queries that each one depends on, rebuilds its snapshot when a result
/// changes, and sends Envoy the differences over gRPC. Tracks what each proxy was sent, has accepted and has rejected.
///
///     Watches ─▶ Computation (snapshot, Envoy's resources) ─▶ ProxyStream ─▶ ResourceDelivery ─▶ Envoy
///        └─────▶ SharedEndpoints ─────────────────────────────────┘
///
/// Query results and endpoints are shared by all proxies with the same token. A stream runs on its connection's event
/// loop; configurations are built off the event loops.
package final class ControlPlane: Sendable {
  package struct Settings: Sendable {
    package var datacenter = ""
    /// The agent's own node.
    package var nodeName = ""
    /// Whether the agent binds to an IPv6 address.
    package var isDualStack = false
    package var hasTenancy = false
    /// The default namespace of the agent's partition.
    package var scope = Scope.default

    /// `scope`, if the agent has tenancy.
    var tenancy: Scope? { hasTenancy ? scope : nil }
    /// The cluster's DNS domain, without a trailing dot.
    package var domain = "consul"
    /// Whether connections are allowed when no intention matches.
    package var allowsByDefault = false
    /// Whether to serve Envoys that are registered only in the catalog. True on servers.
    package var servesCatalog = false
    /// The limit on configurations built per second, across all proxies.
    package var updatesPerSecond = 250.0
    /// The number of proxies in the datacenter and of servers that can serve them; nil disables rebalancing.
    package var load: (@Sendable () -> (proxies: Int, servers: Int))?
    /// Nil admits any number of proxies.
    package var overload: Overload?
    /// Where proxies send spans.
    package var tracing: ProxyTracing?
    /// Collects the audited calls that Envoys report.
    package var auditedCalls = AuditJournal()

    package init() {}

    /// A proxy's registration with the agent-wide settings.
    package func registration(of service: NodeService, on node: Node) -> ProxyRegistration {
      var registration = ProxyRegistration(
        node: node, service: service, datacenter: datacenter, allowsByDefault: allowsByDefault, domain: domain,
        tracing: tracing)
      registration.hasTenancy = hasTenancy
      if isDualStack, node.node == nodeName { registration.isDualStack = true }
      return registration
    }
  }

  static let path = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"
  private static let checkInterval = TimeAmount.seconds(5)

  let settings: Settings
  let resolver: any AuthorizerResolver
  let registrations: any LocalRegistrations
  let watches: QueryWatches
  let endpoints: SharedEndpoints
  let feeds = SnapshotFeeds()
  let pace: UpdatePace
  package let proxyless: ProxylessService
  let logger: Logger
  private let loop: any EventLoop
  private let streams = Mutex<[ObjectIdentifier: ProxyStream]>([:])
  private let reports = Mutex(ProxyReports())
  let share = ServerShare()
  private let timer = Mutex<RepeatedTask?>(nil)

  /// - Parameter loop: runs timers and receives query results.
  package init(
    _ settings: Settings, cache: AgentCache, leaves: LeafCertificates, resolver: any AuthorizerResolver,
    registrations: any LocalRegistrations, on loop: any EventLoop, logger: Logger
  ) {
    self.settings = settings
    self.resolver = resolver
    self.registrations = registrations
    self.loop = loop
    self.logger = logger
    watches = QueryWatches(cache: cache, leaves: leaves, on: loop)
    endpoints = SharedEndpoints(watches)
    pace = UpdatePace(settings.updatesPerSecond, on: loop)
    proxyless = ProxylessService(
      watches, resolver: resolver, settings: settings, logger: logger)
  }

  package func register(in server: inout GRPCServer) {
    proxyless.register(in: &server)
    server.register(AuditStream.path) { [self] request, call in
      let access = ProxyAccess(resolver: resolver, token: request.metadata.first(name: "x-consul-token") ?? "")
      return AuditStream(call, access, journal: settings.auditedCalls)
    }
    server.register(Self.path) { [self] request, call in
      guard settings.overload?.admitsProxy(beside: streams.withLock({ $0.count })) ?? true else {
        call.finish(ServerShare.exceeded)
        return RefusedStream()
      }
      let stream = ProxyStream(self, call, token: request.metadata.first(name: "x-consul-token") ?? "")
      streams.withLock { $0[ObjectIdentifier(stream)] = stream }
      count()
      return stream
    }
  }

  package func start() {
    balance()
    let task = loop.scheduleRepeatedTask(initialDelay: Self.checkInterval, delay: Self.checkInterval) { [weak self] _ in
      guard let self else { return }
      for stream in openStreams { stream.check() }
      proxyless.check()
      reports.withLock { $0.expire(now: .now()) }
      feeds.expire(now: .now())
      countClosed()
      balance()
    }
    timer.withLock { $0 = task }
  }

  /// Drains streams that other servers should take over, a few at a time.
  private func balance() {
    guard let load = settings.load?() else { return }
    for stream in share.update(proxies: load.proxies, servers: load.servers) {
      ControlPlaneMetrics.drained.increment()
      stream.drain()
    }
  }

  package func stop() {
    timer.withLock { $0 }?.cancel()
    for stream in openStreams { stream.end(GRPCStatus(.unavailable, "the agent is shutting down")) }
    proxyless.stop()
    feeds.stop()
    watches.stop()
  }

  /// Can be changed by a configuration reload.
  package var updatesPerSecond: Double {
    get { pace.rate }
    set { pace.rate = newValue }
  }

  // MARK: Proxies

  /// The connected proxies, sorted by namespace, node and id.
  package var proxies: [ConnectedProxy] {
    statuses.filter { !$0.id.isEmpty }.sorted { ($0.scope, $0.node, $0.id) < ($1.scope, $1.node, $1.id) }
  }

  /// Records the status that a built-in proxy reports. The caller has verified that it may act for its service.
  func note(_ status: ConnectedProxy, feed: SnapshotFeed) {
    if reports.withLock({ $0.take(status, now: .now()) { [weak feed] in feed?.waitsFor ?? [] } }) { countClosed() }
  }

  private var statuses: [ConnectedProxy] { openStreams.map(\.status) + reports.withLock { $0.proxies } }

  func countClosed() { ControlPlaneMetrics.closed.set(statuses.count { !$0.closed.isEmpty }) }

  private var openStreams: [ProxyStream] { streams.withLock { Array($0.values) } }

  func remove(_ stream: ProxyStream) {
    streams.withLock { $0[ObjectIdentifier(stream)] = nil }
    share.remove(stream)
    count()
  }

  private func count() {
    let (all, anonymous) = streams.withLock { ($0.count, $0.values.count { $0.access.token.isEmpty }) }
    ControlPlaneMetrics.streams.set(all)
    ControlPlaneMetrics.unauthenticated.set(anonymous)
  }

  /// Whether the node name refers to this agent. An empty name does.
  func isOwn(_ node: String) -> Bool { node.isEmpty || node == settings.nodeName }

  /// The registration of a proxy on another node, from the catalog.
  func registration(of id: String, in scope: Scope, on node: String, from inputs: inout WatchedInputs)
    -> ProxyRegistration?
  {

    var query = CatalogNodeServices(node: node)
    query.mergesConfiguration = true
    guard let found = inputs.answer(query, of: scope) ?? nil,
      let service = found.services.first(where: { $0.value.id == id })
    else { return nil }
    return settings.registration(of: service.value, on: found.node.value)
  }
}

private final class RefusedStream: GRPCCallHandler {
  func received(_ message: ByteBuffer) {}
}

/// The services that are registered with the agent.
package protocol LocalRegistrations: Sendable {
  /// Reports a service's registration immediately and after each change; nil while it is not registered.
  ///
  /// - Parameter changed: runs on any thread and must not block.
  func observe(_ id: String, in scope: Scope, _ changed: @escaping @Sendable (ProxyRegistration?) -> Void)
    -> any PendingQuery
}
