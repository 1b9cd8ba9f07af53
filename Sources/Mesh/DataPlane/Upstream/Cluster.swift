import Basics
import Logging
import Model
import NIOCore
import ProconsulProxySpec
import TransportSecurity

/// A cluster as one worker uses it. It survives changes of the configuration, and so do its connections.
final class Cluster {
  let worker: Worker
  let breakers: CircuitBreakers
  let stats = TrafficStats()
  private(set) var settings = ProxyCluster()
  /// Nil for plaintext, and also if TLS is required but its settings are unusable.
  private(set) var tlsContext: TLSContext?
  /// The TLS context that also offers a `PersistentConnection`; nil if the cluster cannot use one.
  private(set) var persistentTLS: TLSContext?
  /// In order of priority.
  var failoverTargets: [Cluster] = []
  var retryBudget = RetryBudget()
  private var balancer: Balancer
  private var speaksHTTP2 = false

  init(breakers: CircuitBreakers, worker: Worker) {
    self.breakers = breakers
    self.worker = worker
    balancer = Balancer(seed: worker.random.next())
  }

  func update(_ new: ProxyCluster, in configuration: Configuration) {
    worker.assertInEventLoop()
    tlsContext = configuration.clusterTLS[new.name]
    // With another certificate or other roots, a new tunnel needs a new handshake.
    if exchange(&persistentTLS, with: configuration.persistentTLS[new.name]) !== persistentTLS {
      for instance in balancer.instances { instance.persistentConnections.take()?.drain() }
    }
    // Connections that were verified against another identity must not be reused.
    if new.tls != settings.tls { drainPools() }
    if new == settings { return }
    settings = new
    speaksHTTP2 = new.speaksHTTP2
    let removed = balancer.update(new)
    for instance in removed { instance.drainPools() }
  }

  func drainPools() {
    for instance in balancer.instances { instance.drainPools() }
  }

  /// The instances that pass their checks and are not ejected.
  var healthyCount: Int { balancer.instances.count { $0.ejectedUntil <= worker.coarseNow } }

  var hasReachedConnectionLimit: Bool { breakers.connections.hasReached(settings.limits?.maxConnections) }

  /// A sidecar speaks HTTP/2 to its own service only if the client does.
  func usesHTTP2(for downstream: any HTTPStream) -> Bool {
    speaksHTTP2 && (settings.role != .local || downstream.isHTTP2)
  }

  /// Selects an instance, avoiding the one that `info` names as the previous try.
  ///
  /// - Returns: the instance and its cluster, which after a failover is not this one.
  func chooseInstance(hash: UInt64?, for info: StreamInfo, at now: NIODeadline) -> (Cluster, Instance)? {
    worker.assertInEventLoop()
    switch settings.discovery {
    case .failover:
      let available = failoverTargets.first { $0.balancer.hasAvailableInstance(at: now) }
      let target = available ?? failoverTargets.first { !$0.balancer.instances.isEmpty }
      return target?.chooseInstance(hash: hash, for: info, at: now)
    case .original:
      guard let destination = info.connection.originalDestination else { return nil }
      return (self, Instance(ProxyEndpoint(destination.address.description, destination.port)))
    case .followed, .fixed, .dns:
      return balancer.choose(hash: hash, avoiding: info.instance, at: now).map { (self, $0) }
    }
  }

  func pool(for instance: Instance) -> ConnectionPool {
    if let pool = instance.pool { return pool }
    let pool = ConnectionPool(cluster: self, endpoint: instance.endpoint)
    if settings.discovery == .original {
      // An original destination is an instance for one request only.
      pool.drain()
    } else {
      instance.pool = pool
    }
    return pool
  }

  /// Connects a TCP tunnel to an instance.
  func connect(to instance: Instance, _ completion: @escaping PersistentConnectionPool.Completion) {
    guard persistentTLS != nil else { return ConnectAttempt.start(to: instance.endpoint, in: self) { completion($0) } }
    let persistentConnections =
      instance.persistentConnections ?? PersistentConnectionPool(cluster: self, endpoint: instance.endpoint)
    instance.persistentConnections = persistentConnections
    persistentConnections.connect(completion)
  }

  /// Feeds the latency estimate and outlier detection.
  ///
  /// - Parameter start: nil if the instance has observed the latency already.
  func record(_ outcome: Outcome, of instance: Instance, since start: NIODeadline?) {
    let now = worker.loop.now
    guard let ejection = balancer.record(instance, outcome, latency: start.map { now - $0 }, at: now) else { return }
    stats.ejections += 1
    worker.logger.warning(
      "ejected an instance that keeps failing",
      metadata: ["service": "\(settings.service)", "instance": "\(instance.name)", "for": "\(ejection)"])
  }
}

extension ProxyCluster {
  var speaksHTTP2: Bool { `protocol` == "http2" || `protocol` == "grpc" }
}
