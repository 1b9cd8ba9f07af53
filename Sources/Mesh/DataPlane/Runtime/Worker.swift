import Basics
import Logging
import Model
import NIOCore
import Synchronization

/// Everything that one event loop does for the proxy. A request stays on the loop that accepted its connection, with that loop's
/// own clusters and pools, so its way takes no lock.
final class Worker: @unchecked Sendable {
  // Sendable so that it can be handed work: everything here is used on `loop` only.

  static var tickInterval: TimeAmount { .seconds(1) }

  let loop: any EventLoop
  let logger: Logger
  let observers: Observers
  let keys: JWKSCache
  let drainTime: TimeAmount
  var random = SeededRandom(seed: .random(in: 0 ... .max))
  /// The time of the last tick.
  private(set) var second: NIODeadline
  private(set) var isDraining = false

  private(set) var configuration = Configuration()
  private(set) var listeners: [Place: Listener] = [:]
  private(set) var clusters: [String: Cluster] = [:]
  private(set) var clustersByServerName: [String: Cluster] = [:]
  /// Where mirrors lead, by the name of an upstream.
  private(set) var upstreamRoutes: [String: Routes] = [:]
  private(set) var accessLog: AccessLog?
  private(set) var spans: SpanExporter?
  private(set) var routeTraffic: [String: Traffic] = [:]
  private(set) var refusals: [Refusal: Int] = [:]

  var connections: [ObjectIdentifier: Connection] = [:]
  var visits: [ObjectIdentifier: Visit] = [:]
  var errands: [ObjectIdentifier: Exchange] = [:]

  private var unsettled: [Connection] = []
  private var formerTraffic: [String: Traffic] = [:]
  private var problems: Set<String> = []
  private var complaints: [String: NIODeadline] = [:]

  init(on loop: any EventLoop, _ observers: Observers, _ keys: JWKSCache, drainTime: TimeAmount, _ logger: Logger) {
    (self.loop, self.observers, self.keys, self.drainTime, self.logger, second) = (
      loop, observers, keys, drainTime, logger, loop.now
    )
  }

  /// Takes effect as a whole, for the next request of every connection.
  ///
  /// - Returns: what is left out, and why.
  func apply(_ new: Configuration) -> Set<String> {
    if new.isUnchanged { return problems }
    spans?.flush()
    if new.logFile !== configuration.logFile { accessLog = new.logFile.map { AccessLog($0.settings, to: $0) } }
    (configuration, problems, formerTraffic, routeTraffic) = (new, [], routeTraffic, [:])
    var former = exchange(&clusters, with: [:])
    for settings in new.clusters {
      let cluster =
        former.removeValue(forKey: settings.name) ?? Cluster(new.breakers[settings.name] ?? Breakers(), self)
      cluster.update(settings, new)
      clusters[settings.name] = cluster
    }
    for cluster in former.values { cluster.retire() }
    for cluster in clusters.values { cluster.alternatives = cluster.settings.clusters.compactMap { clusters[$0] } }
    // Only a mesh gateway passes connections on that nobody has looked into.
    let reachable =
      new.snapshot.kind == ServiceKind.meshGateway ? clusters.filter { $1.settings.role == .forwarded } : [:]
    clustersByServerName = Dictionary(reachable.map { ($0.asciiLowercased, $1) }) { first, _ in first }
    (listeners, upstreamRoutes) = ([:], [:])
    for settings in new.snapshot.listeners {
      let listener = Listener(settings, new, self)
      listeners[settings.place] = listener
      if settings.direction == .outbound { upstreamRoutes[settings.name] = listener.chains.first?.routes }
    }
    for (name, _) in listeners.values.flatMap(\.chains).compactMap(\.mirror) where upstreamRoutes[name] == nil {
      problem("mirror_to: \(name) is not an upstream that speaks HTTP")
    }
    spans = SpanExporter(new.snapshot, self)
    for visit in visits.values { visit.reconfigured() }
    return problems
  }

  func problem(_ text: String) { problems.insert(text) }

  func traffic(ofRoute name: String) -> Traffic {
    let traffic = routeTraffic[name] ?? formerTraffic[name] ?? Traffic()
    routeTraffic[name] = traffic
    return traffic
  }

  func tick() {
    second = loop.now
    for connection in connections.values { connection.tick(second) }
    for errand in errands.values { errand.tick(second) }
    spans?.flush()
  }

  /// - Returns: whether nothing is under way any more.
  func drain() -> Bool {
    if !exchange(&isDraining, with: true) { for visit in visits.values { visit.connection.drain() } }
    spans?.flush()
    return visits.isEmpty && errands.isEmpty
  }

  func settleSoon(_ connection: Connection) {
    unsettled.append(connection)
    guard unsettled.count == 1 else { return }
    loop.execute { [self] in
      // Settling one may unsettle others.
      var index = 0
      while index < unsettled.count {
        unsettled[index].settle()
        index += 1
      }
      unsettled.removeAll(keepingCapacity: true)
    }
  }

  func count(_ refusal: Refusal) { refusals[refusal, default: 0] += 1 }

  /// A warning that others can cause at will, and that is therefore logged once a second at most.
  func complain(_ message: String, _ details: @autoclosure () -> [String: String]) {
    guard complaints.updateValue(second, forKey: message) != second else { return }
    logger.warning("\(message)", metadata: details().mapValues { .string($0) })
  }
}

/// Those who look at all workers together.
final class Observers: Sendable {
  let tap = Tap()
  let workers = Mutex<[Worker]>([])
  /// How many parts of the configuration cannot be enforced.
  let closedParts = Atomic(0)

  func samples(on loop: any EventLoop) -> EventLoopFuture<Samples> {
    var common = Samples()
    common.add(
      family: "consul_proxy_closed_parts gauge", "consul_proxy_closed_parts",
      Double(closedParts.load(ordering: .relaxed)))
    return workers.withLock { $0 }.reduce(loop.makeSucceededFuture(common)) { before, worker in
      before.hop(to: worker.loop).map { samples in
        var samples = samples
        worker.describe(to: &samples)
        return samples
      }
    }.hop(to: loop)
  }
}
