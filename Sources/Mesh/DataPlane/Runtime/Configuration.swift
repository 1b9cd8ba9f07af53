import Basics
import Logging
import Model
import NIOSSL
import ProconsulMeshRules
import ProconsulProxySpec

/// A snapshot with what all workers share of it. It is made off the event loops, and takes over from its predecessor what has
/// not changed.
struct Configuration: Sendable {
  private(set) var snapshot = ProxySnapshot()
  /// The URI in the proxy's own certificate.
  private(set) var identity = ""
  private(set) var clusters: [ProxyCluster] = []
  private(set) var routeTables: [String: RouteTable] = [:]
  private(set) var administration: Set<Place> = []
  private(set) var clusterTLS: [String: NIOSSLContext] = [:]
  /// In the order of each listener's chains.
  private(set) var listenerTLS: [Place: [NIOSSLContext?]] = [:]
  private(set) var breakers: [String: Breakers] = [:]
  /// Connections to the public listener.
  private(set) var inbound = Gauge()
  private(set) var rateLimit: TokenBucket?
  private(set) var logFile: LogFile?
  /// What is left out, and why.
  private(set) var problems: [String] = []
  /// What takes no traffic because it cannot be enforced, and why.
  private(set) var closed: [String] = []
  /// Where the listeners among that would be.
  private(set) var closedPlaces: Set<Place> = []
  /// Whether workers would notice no difference to its predecessor.
  private(set) var isUnchanged = false
  private var contexts: [TLSRecipe: NIOSSLContext] = [:]

  init() {}

  /// - Throws: for a snapshot that must not be put into effect.
  init(_ snapshot: ProxySnapshot, after former: Configuration, administration: Set<Place>, _ logger: Logger)
    throws(ProxyError)
  {
    self.snapshot = snapshot
    self.administration = administration
    inbound = former.inbound
    if snapshot.keepsFormerParts { self.snapshot.keepMissingParts(of: former.snapshot) }
    self.snapshot.removeCoveredListeners()
    let wanted = Set(self.snapshot.listeners.map(\.place))
    self.snapshot.closeWhatNeedsEnvoy()
    closedPlaces = wanted.subtracting(self.snapshot.listeners.map(\.place))
    problems = self.snapshot.problems
    closed = self.snapshot.closed
    if snapshot.identity.certificate.isEmpty, !former.snapshot.identity.certificate.isEmpty {
      throw ProxyError("the agent has no certificate for \(snapshot.service)")
    }
    identity =
      SPIFFEIdentity(
        trustDomain: snapshot.trustDomain,
        .service(namespace: "default", datacenter: snapshot.datacenter, name: snapshot.service)
      ).uri
    clusters = self.snapshot.clusters + (snapshot.tracing?.cluster.map { [$0] } ?? [])
    for cluster in clusters { breakers[cluster.name] = former.breakers[cluster.name] ?? Breakers() }
    for table in self.snapshot.routeTables { routeTables[table.name] = table }
    if snapshot.accessLogs.enabled {
      logFile = former.logFile?.settings == snapshot.accessLogs ? former.logFile : LogFile(snapshot.accessLogs, logger)
    }
    if let address = WebAddress("http://" + snapshot.metricsAddress) {
      self.administration.insert(.tcp(address.host, address.port))
    }
    if let limit = snapshot.extensions.filter({ $0.applies(to: snapshot.kind) }).compactMap(\.rateLimit).last {
      rateLimit = former.rateLimit?.limit == limit ? former.rateLimit : TokenBucket(limit)
    }
    makeContexts(former)
    isUnchanged = self.snapshot == former.snapshot && contexts.keys == former.contexts.keys
  }

  private mutating func makeContexts(_ former: Configuration) {
    let snapshot = snapshot
    func context(_ subject: String, _ describe: () throws -> TLSRecipe?) -> NIOSSLContext? {
      do {
        guard let recipe = try describe() else { return nil }
        contexts[recipe] = try contexts[recipe] ?? former.contexts[recipe] ?? recipe.context()
        return contexts[recipe]
      } catch {
        closed.append("TLS of \(subject): \(error)")
        return nil
      }
    }
    for cluster in clusters {
      clusterTLS[cluster.name] = context(cluster.name) {
        try cluster.tls.map { try TLSRecipe($0, of: cluster, snapshot) }
      }
    }
    for listener in snapshot.listeners {
      listenerTLS[listener.place] = listener.allChains.map { chain in
        context(listener.name) { try chain.tls.map { try TLSRecipe($0, of: chain, snapshot) } }
      }
    }
  }
}
