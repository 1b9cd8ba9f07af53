import Basics
import Logging
import Model
import NIOCore
import ProconsulProxySpec

/// The proxy's state on one event loop. A request stays on the loop that accepted its connection and uses that loop's own
/// clusters and pools. Other threads go through a `WorkerHandle`.
final class Worker {
  static var tickInterval: TimeAmount { .seconds(1) }

  let loop: any EventLoop
  /// The same loop, for closures that are not `Sendable`.
  let isolatedLoop: NIOIsolatedEventLoop
  let environment: Environment
  let shared: SharedState
  let drainTime: TimeAmount
  let logger: Logger
  var random: SeededRandom
  /// The time of the last tick: cheaper than reading the clock, and precise enough for idle timeouts.
  private(set) var coarseNow: NIODeadline
  private(set) var isDraining = false

  private(set) var configuration = Configuration()
  private(set) var listeners: [ListenAddress: Listener] = [:]
  private(set) var clusters: [String: Cluster] = [:]
  private(set) var clustersByServerName: [String: Cluster] = [:]
  /// The routers of outbound listeners by the name of their upstream, for mirroring.
  private(set) var upstreamRouters: [String: Router] = [:]
  private(set) var accessLog: AccessLog?
  private(set) var spanExporter: SpanExporter?
  private(set) var routeStats: [String: TrafficStats] = [:]
  let downstreamStats = DownstreamStats()
  private(set) var rejections: [RejectionReason: Int] = [:]

  /// All open sockets, downstream and upstream.
  var connections: [ObjectIdentifier: Connection] = [:]
  var downstreams: [ObjectIdentifier: DownstreamConnection] = [:]
  var internalRequests: [ObjectIdentifier: ProxiedRequest] = [:]
  /// Stands in for the downstream connection of internal requests.
  let internalConnectionInfo = ConnectionInfo()

  /// The compiled routers, by the name of their route table.
  private var routers: [String: Router] = [:]
  private var flushQueue: [Connection] = []
  private var previousRouteStats: [String: TrafficStats] = [:]
  private var problems: Set<String> = []
  /// By message.
  private var logThrottles: [String: LogThrottle] = [:]

  /// Must be called on `loop`.
  init(
    on loop: any EventLoop, shared: SharedState, drainTime: TimeAmount, logger: Logger,
    environment: Environment = Environment()
  ) {
    self.loop = loop
    self.shared = shared
    self.drainTime = drainTime
    self.logger = logger
    self.environment = environment
    isolatedLoop = loop.assumeIsolated()
    random = SeededRandom(seed: environment.seed)
    coarseNow = loop.now
  }

  /// Free in release builds.
  @inline(__always) func assertInEventLoop() { loop.assertInEventLoop() }

  // MARK: Configuration

  /// Switches to a configuration in one step. Existing connections use it from their next request on.
  ///
  /// - Returns: the parts that are ignored, with the reasons.
  func apply(_ new: Configuration) -> Set<String> {
    assertInEventLoop()
    if new.isUnchanged { return problems }
    spanExporter?.flush()
    if new.logFile !== configuration.logFile {
      accessLog = new.logFile.map { AccessLog(to: $0, wallClock: environment.wallClock) }
    }
    configuration = new
    problems = []
    previousRouteStats = exchange(&routeStats, with: [:])
    updateClusters()
    rebuildListeners()
    spanExporter = spanExporter?.updated(to: new.snapshot) ?? SpanExporter(new.snapshot, worker: self)
    downstreamStats.follow(listeners)
    for downstream in downstreams.values { downstream.configurationChanged() }
    return problems
  }

  /// Switches to new endpoints for some clusters. Those in `configuration` stay as they were.
  func updateEndpoints(of changed: [ProxyCluster]) {
    assertInEventLoop()
    for settings in changed { clusters[settings.name]?.update(settings, in: configuration) }
  }

  private func updateClusters() {
    var previous = exchange(&clusters, with: [:])
    for settings in configuration.clusters {
      let breakers = configuration.breakers[settings.name] ?? CircuitBreakers()
      let cluster = previous.removeValue(forKey: settings.name) ?? Cluster(breakers: breakers, worker: self)
      cluster.update(settings, in: configuration)
      clusters[settings.name] = cluster
    }
    for removed in previous.values { removed.drainPools() }
    for cluster in clusters.values {
      cluster.failoverTargets = cluster.settings.clusters.compactMap { clusters[$0] }
    }
    clustersByServerName = [:]
    // Only a mesh gateway may route by SNI alone, since that forwards connections without authorizing them.
    guard configuration.snapshot.kind == ServiceKind.meshGateway else { return }
    for (name, cluster) in clusters where cluster.settings.role == .forwarded {
      clustersByServerName[name.asciiLowercased] = cluster
    }
  }

  private func rebuildListeners() {
    listeners = [:]
    routers = [:]
    upstreamRouters = [:]
    for settings in configuration.snapshot.listeners {
      let listener = Listener(settings, worker: self)
      listeners[settings.listenAddress] = listener
      if settings.direction == .outbound { upstreamRouters[settings.name] = listener.filterChains.first?.http?.router }
    }
    for chain in listeners.values.flatMap(\.filterChains) {
      guard let name = chain.settings.http?.builtIn.mirrorTo, !name.isEmpty, upstreamRouters[name] == nil else {
        continue
      }
      reportProblem("mirror_to: \(name) is not an upstream that speaks HTTP")
    }
  }

  /// Chains that differ only in their certificates name the same table, which is compiled once.
  func router(for http: HTTPHandling) -> Router {
    let known = http.routes == nil ? routers[http.routeTable] : nil
    if let known, known.suppressesProxyHeaders == http.suppressesProxyHeaders { return known }
    let table = http.routes ?? configuration.routeTables[http.routeTable] ?? RouteTable()
    let router = Router(table, suppressesProxyHeaders: http.suppressesProxyHeaders, worker: self)
    if http.routes == nil { routers[http.routeTable] = router }
    return router
  }

  /// Notes a part of the configuration that is ignored.
  func reportProblem(_ description: String) { problems.insert(description) }

  /// A route keeps its counters across configurations as long as it keeps its name.
  func stats(ofRoute name: String) -> TrafficStats {
    let stats = routeStats[name] ?? previousRouteStats[name] ?? TrafficStats()
    routeStats[name] = stats
    return stats
  }

  // MARK: Connections

  func accept(_ channel: any Channel, at address: ListenAddress) throws {
    assertInEventLoop()
    try DownstreamConnection(channel, at: address, worker: self).start()
  }

  func tick() {
    assertInEventLoop()
    coarseNow = loop.now
    for connection in connections.values { connection.tick(coarseNow) }
    for request in internalRequests.values { request.tick(coarseNow) }
    spanExporter?.flush()
  }

  /// Asks all downstream connections to close gracefully. It may be called repeatedly.
  ///
  /// - Returns: whether no connection or internal request is left.
  func drain() -> Bool {
    assertInEventLoop()
    if !isDraining {
      isDraining = true
      for downstream in downstreams.values { downstream.connection.drain() }
    }
    spanExporter?.flush()
    return downstreams.isEmpty && internalRequests.isEmpty
  }

  /// Calls `flushPending` at the end of this turn of the event loop, in one task for all connections.
  func scheduleFlush(of connection: Connection) {
    assertInEventLoop()
    flushQueue.append(connection)
    guard flushQueue.count == 1 else { return }
    isolatedLoop.execute { [self] in
      // Flushing one connection may add others to the queue.
      var index = 0
      while index < flushQueue.count {
        flushQueue[index].flushPending()
        index += 1
      }
      flushQueue.removeAll(keepingCapacity: true)
    }
  }

  // MARK: Reporting

  func countRejection(_ reason: RejectionReason) {
    assertInEventLoop()
    rejections[reason, default: 0] += 1
  }

  /// Logs a warning at most once a second. For events that peers can trigger at will.
  func logThrottled(_ message: String, _ metadata: @autoclosure () -> [String: String]) {
    assertInEventLoop()
    let now = loop.now.uptimeNanoseconds
    guard logThrottles[message, default: LogThrottle(burst: 1, interval: .seconds(1))].admit(now: now) != nil else {
      return
    }
    logger.warning("\(message)", metadata: metadata().mapValues { .string($0) })
  }
}
