import Basics
import Logging
import Model
import ProconsulMeshRules
import ProconsulProxySpec
import TransportSecurity

/// A snapshot, with the resources that all workers share for it. It is built off the event loops, and reuses the unchanged
/// resources of the previous configuration.
struct Configuration: Sendable {
  private(set) var snapshot = ProxySnapshot()
  /// The SPIFFE ID in the proxy's own certificate.
  private(set) var identity = ""
  /// Those of the snapshot, the trace collector, and authorization services on the proxy's host.
  private(set) var clusters: [ProxyCluster] = []
  private(set) var routeTables: [String: RouteTable] = [:]
  private(set) var adminAddresses: Set<ListenAddress> = []
  /// The addresses without which the proxy still does its work.
  private(set) var auxiliaryAddresses: Set<ListenAddress> = []
  private(set) var clusterTLS: [String: TLSContext] = [:]
  /// The TLS contexts that also offer a `PersistentConnection`, for the clusters that can use one.
  private(set) var persistentTLS: [String: TLSContext] = [:]
  /// In the order of each listener's filter chains.
  private(set) var listenerTLS: [ListenAddress: [TLSContext?]] = [:]
  private(set) var breakers: [String: CircuitBreakers] = [:]
  /// Connections to the public listener.
  private(set) var inboundConnections = ResourceCounter()
  private(set) var rateLimiters = RateLimiters()
  private(set) var authorizations: [ExternalAuthorization] = []
  private(set) var logFile: LogFile?
  /// The parts that are ignored, with the reasons.
  private(set) var problems: [String] = []
  /// The parts that take no traffic because they cannot be enforced, with the reasons.
  private(set) var closed: [String] = []
  /// The addresses of the listeners among `closed`.
  private(set) var closedAddresses: Set<ListenAddress> = []
  /// Whether it equals the previous configuration as far as workers are concerned.
  private(set) var isUnchanged = false
  /// Whether any expected certificate files are still missing.
  private(set) var awaitsFiles = false
  private var tlsContexts: [TLSParameters: TLSContext] = [:]

  init() {}

  /// - Throws: if the snapshot must not be put into effect.
  init(_ received: ProxySnapshot, after previous: Configuration, adminAddresses: Set<ListenAddress>, logger: Logger)
    throws(ProxyError)
  {
    if received.identity.certificate.isEmpty, !previous.snapshot.identity.certificate.isEmpty {
      throw ProxyError("the agent has no certificate for \(received.service)")
    }
    adopt(received, after: previous.snapshot)
    let auxiliary = AuxiliaryListeners(of: &snapshot, beside: adminAddresses)
    self.adminAddresses = adminAddresses.union(auxiliary.metrics)
    auxiliaryAddresses = auxiliary.addresses
    problems += auxiliary.problems
    shareResources(with: previous, logger: logger)
    makeTLSContexts(reusing: previous.tlsContexts)
    isUnchanged =
      snapshot == previous.snapshot && tlsContexts.keys == previous.tlsContexts.keys
      && listenerContexts == previous.listenerContexts
  }

  /// The identities of the listeners' TLS contexts, by position. When files change, a chain can get a context that
  /// another chain already has.
  private var listenerContexts: [ListenAddress: [ObjectIdentifier?]] {
    listenerTLS.mapValues { contexts in contexts.map { $0.map(ObjectIdentifier.init) } }
  }

  /// Takes over the endpoints of clusters, except for those that are closed.
  ///
  /// - Returns: the clusters that have taken them.
  mutating func setEndpoints(of changed: [ProxyCluster]) -> [ProxyCluster] {
    var endpoints = Dictionary(changed.map { ($0.name, $0.endpoints) }) { $1 }
    var updated: [ProxyCluster] = []
    for place in snapshot.clusters.indices where !endpoints.isEmpty && clusters[place].discovery == .followed {
      guard let new = endpoints.removeValue(forKey: clusters[place].name) else { continue }
      snapshot.clusters[place].endpoints = new
      clusters[place].endpoints = new
      updated.append(clusters[place])
    }
    return updated
  }

  /// Reduces the snapshot to what the built-in proxy can enforce, and indexes it.
  private mutating func adopt(_ received: ProxySnapshot, after previous: ProxySnapshot) {
    snapshot = received
    if received.keepsFormerParts { snapshot.keepMissingParts(of: previous) }
    snapshot.removeCoveredListeners()
    let wanted = Set(snapshot.listeners.map(\.listenAddress))
    authorizations = snapshot.closeWhatNeedsEnvoy()
    closedAddresses = wanted.subtracting(snapshot.listeners.map(\.listenAddress))
    problems = snapshot.problems
    closed = snapshot.closed

    let own = SPIFFEIdentity(
      trustDomain: received.trustDomain,
      .service(namespace: received.scope.namespace, datacenter: received.datacenter, name: received.service),
      partition: received.scope.partition)
    identity = own.uri
    clusters = snapshot.clusters
    if let collector = received.tracing?.cluster { clusters.append(collector) }
    for own in authorizations.compactMap(\.ownCluster) where !clusters.contains(own) { clusters.append(own) }
    for table in snapshot.routeTables { routeTables[table.name] = table }
  }

  private mutating func shareResources(with previous: Configuration, logger: Logger) {
    inboundConnections = previous.inboundConnections
    for cluster in clusters { breakers[cluster.name] = previous.breakers[cluster.name] ?? CircuitBreakers() }
    if snapshot.accessLogs.enabled {
      let isSame = previous.logFile?.settings == snapshot.accessLogs
      logFile = isSame ? previous.logFile : LogFile(snapshot.accessLogs, logger: logger)
    }
    rateLimiters = RateLimiters(snapshot, after: previous.rateLimiters)
  }

  private mutating func makeTLSContexts(reusing previous: [TLSParameters: TLSContext]) {
    let snapshot = snapshot
    func context(for subject: String, _ makeParameters: () throws -> TLSParameters?) -> TLSContext? {
      do {
        guard let parameters = try makeParameters() else { return nil }
        let context = try tlsContexts[parameters] ?? previous[parameters] ?? parameters.makeContext()
        tlsContexts[parameters] = context
        return context
      } catch {
        closed.append("TLS of \(subject): \(error)")
        return nil
      }
    }
    for cluster in clusters {
      clusterTLS[cluster.name] = context(for: cluster.name) {
        try cluster.tls.map { try TLSParameters($0, of: cluster, in: snapshot) }
      }
      guard cluster.mayPersist, clusterTLS[cluster.name] != nil else { continue }
      persistentTLS[cluster.name] = context(for: cluster.name) {
        var parameters = try cluster.tls.map { try TLSParameters($0, of: cluster, in: snapshot) }
        parameters?.protocols = [PersistentConnection.applicationProtocol]
        return parameters
      }
    }
    for listener in snapshot.listeners {
      listenerTLS[listener.listenAddress] = listener.allChains.map { chain in
        guard var tls = chain.tls else { return nil }
        if tls.filesMayBeLate {
          tls.certificates = tls.certificates.filter { hasFiles(ofCertificate: $0) }
          // Without a context, the chain refuses its connections.
          if tls.certificates.isEmpty { return nil }
        }
        return context(for: listener.name) { try TLSParameters(tls, of: chain, in: snapshot) }
      }
    }
  }

  /// Reports a problem if a file cannot be read.
  private mutating func hasFiles(ofCertificate name: String) -> Bool {
    let files = snapshot.certificates.filter { $0.name == name }.flatMap { [$0.certificateFile, $0.privateKeyFile] }
    do {
      for file in files { _ = try contents(of: file) }
      return true
    } catch {
      problems.append("the certificate \(name) has not arrived yet: \(error)")
      awaitsFiles = true
      return false
    }
  }
}
