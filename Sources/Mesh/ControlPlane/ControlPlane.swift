import Logging
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulKernel
import ProconsulProxyConfiguration
import ProconsulProxySpec
import ProconsulSubjects
import Synchronization

/// # ControlPlane
///
/// Brings proxies their configuration: follows what each one depends on, makes its snapshot anew when that changes, and sends
/// Envoy what is different, over gRPC. It knows what every proxy was sent, has accepted or refused.
///
///     Followers ─▶ Computation (snapshot, Envoy's resources) ─▶ ProxyStream ─▶ ResourceDelivery ─▶ Envoy
///         └──────▶ SharedEndpoints ─────────────────────────────────┘
///
/// Answers and endpoints are shared by all proxies with the same token. A stream lives on the event loop of its connection;
/// configurations are made off the event loops.
package final class ControlPlane: Sendable {
  package struct Settings: Sendable {
    package var datacenter = ""
    /// The agent's own node.
    package var nodeName = ""
    /// Of the cluster's DNS names, without a dot at its end.
    package var domain = "consul"
    /// Whether services may connect where no intention says otherwise.
    package var allowsByDefault = false
    /// Whether proxies are served that are registered in the catalog only: on servers.
    package var servesCatalog = false
    /// How many configurations are made per second, for all proxies together.
    package var updatesPerSecond = 250.0
    /// How many proxies the datacenter has, and how many servers can serve them; nil where proxies stay wherever they are.
    package var load: (@Sendable () -> (proxies: Int, servers: Int))?
    /// Nil admits any number of proxies.
    package var overload: Overload?
    /// Where proxies send spans.
    package var tracing: ProxyTracing?

    package init() {}

    /// A proxy with what the agent says about all of them.
    package func registration(of service: NodeService, on node: Node) -> ProxyRegistration {
      ProxyRegistration(
        node: node, service: service, datacenter: datacenter, allowsByDefault: allowsByDefault, domain: domain,
        tracing: tracing)
    }
  }

  static let path = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"
  private static let checkInterval = TimeAmount.seconds(5)

  let settings: Settings
  let resolver: any AuthorizerResolver
  let registrations: any LocalRegistrations
  let followers: Followers
  let endpoints: SharedEndpoints
  let pace: UpdatePace
  let logger: Logger
  private let loop: any EventLoop
  private let streams = Mutex<[ObjectIdentifier: ProxyStream]>([:])
  private let reports = Mutex(ProxyReports())
  let share = ServerShare()
  private let timer = Mutex<RepeatedTask?>(nil)

  /// - Parameter loop: runs timers and takes answers.
  package init(
    _ settings: Settings, cache: AgentCache, leaves: LeafCertificates, resolver: any AuthorizerResolver,
    registrations: any LocalRegistrations, on loop: any EventLoop, logger: Logger
  ) {
    self.settings = settings
    self.resolver = resolver
    self.registrations = registrations
    self.loop = loop
    self.logger = logger
    followers = Followers(cache: cache, leaves: leaves, on: loop)
    endpoints = SharedEndpoints(followers)
    pace = UpdatePace(settings.updatesPerSecond, on: loop)
  }

  package func register(in server: inout GRPCServer) {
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
      reports.withLock { $0.expire(now: .now()) }
      countClosed()
      balance()
    }
    timer.withLock { $0 = task }
  }

  /// Sends proxies away that other servers should serve, a few at a time.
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
    followers.stop()
  }

  /// For reloads of the configuration.
  package var updatesPerSecond: Double {
    get { pace.rate }
    set { pace.rate = newValue }
  }

  // MARK: Proxies

  /// The connected proxies, sorted by node and id.
  package var proxies: [ConnectedProxy] {
    statuses.filter { !$0.id.isEmpty }.sorted { ($0.node, $0.id) < ($1.node, $1.id) }
  }

  /// Takes what a built-in proxy says of itself. The caller has made sure that it may act for its service.
  package func note(_ status: ConnectedProxy) {
    if reports.withLock({ $0.take(status, now: .now()) }) { countClosed() }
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

  /// Whether a proxy that names this node, or none, is registered with the agent.
  func isOwn(_ node: String) -> Bool { node.isEmpty || node == settings.nodeName }

  /// A proxy of another node, as the catalog has it.
  func registration(of id: String, on node: String, from inputs: inout FollowedInputs) -> ProxyRegistration? {
    guard settings.servesCatalog else { return nil }
    var query = CatalogNodeServices(node: node)
    query.mergesConfiguration = true
    guard let found = inputs.answer(query) ?? nil,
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
  /// Tells at once what a service is, and again after each change; nil while there is none.
  ///
  /// - Parameter changed: runs on any thread and must not block.
  func observe(_ id: String, _ changed: @escaping @Sendable (ProxyRegistration?) -> Void) -> any PendingQuery
}
