import ProconsulSystem
import NIOCore
import NIOSSL
import ProconsulProxySpec

/// Provides TCP tunnels with connections to one instance: an idle `PersistentConnection` if there is one, or else a new
/// connection.
final class PersistentConnectionPool {
  typealias Completion = ((any TunnelEnd)?) -> Void

  private struct Idle {
    let persistent: PersistentConnection
    /// When the certificate of the instance expires, in seconds since 1970.
    let expiry: Int64
  }

  private static let idleMax = 128

  private let cluster: Cluster
  private let endpoint: ProxyEndpoint
  /// The idle connections, with the most recently used last. They do not count towards the cluster's connection limit.
  private var idle: [Idle] = []
  private var isDraining = false
  /// Whether the instance has rejected a handshake because it offered an unknown protocol. Go programs do this.
  private var refusesOffer = false

  init(cluster: Cluster, endpoint: ProxyEndpoint) {
    self.cluster = cluster
    self.endpoint = endpoint
  }

  /// - Parameter completion: called once, and never before this returns.
  func connect(_ completion: @escaping Completion) {
    while let last = idle.popLast() {
      cluster.breakers.connections.acquire()
      if last.persistent.isIdle, cluster.worker.environment.unixSeconds < last.expiry {
        return reuse(last.persistent, completion)
      }
      last.persistent.end()
    }
    dial(completion)
  }

  /// Closes the idle connections now, and the others when their tunnels end.
  func drain() {
    isDraining = true
    closeIdle()
  }

  private func closeIdle() {
    for entry in exchange(&idle, with: []) {
      cluster.breakers.connections.acquire()
      entry.persistent.end()
    }
  }

  /// Opens a tunnel on an idle connection. If that fails, all idle connections are closed, because they are likely to
  /// have failed too, and a new connection tests the instance.
  private func reuse(_ persistent: PersistentConnection, _ completion: @escaping Completion) {
    // If the instance has disappeared silently, give up quickly and move on to a new connection attempt.
    persistent.connection.closeAtLatest(in: .seconds(1) + Worker.tickInterval)
    persistent.open { [self] tunnel in
      if let tunnel { return completion(tunnel) }
      closeIdle()
      dial(completion)
    }
  }

  private func dial(_ completion: @escaping Completion) {
    let offering = refusesOffer ? nil : cluster.persistentTLS
    let offer = offering.map { context in
      ConnectAttempt.Offer(context: context) { [self] in
        refusesOffer = true
        dial(completion)
      }
    }
    ConnectAttempt.start(to: endpoint, in: cluster, offering: offer) { [self] connection in
      guard let connection, connection.applicationProtocol == PersistentConnection.applicationProtocol else {
        return completion(connection)
      }
      let expiry = Int64(connection.peerCertificate?.notValidAfter ?? 0)
      let persistent = PersistentConnection(connection, as: .caller { [self] in keep($0, until: expiry) })
      // Insert at the front, so that this runs before `ConnectAttempt` releases its count.
      connection.onClose.insert({ [self] in forget(persistent) }, at: 0)
      completion(persistent.start())
    }
  }

  private func keep(_ persistent: PersistentConnection, until expiry: Int64) {
    guard !isDraining, idle.count < Self.idleMax else { return persistent.end() }
    cluster.breakers.connections.release()
    checkInvariant(persistent.isIdle, "the pool keeps only idle connections")
    idle.append(Idle(persistent: persistent, expiry: expiry))
  }

  private func forget(_ persistent: PersistentConnection) {
    guard let place = idle.firstIndex(where: { $0.persistent === persistent }) else { return }
    idle.remove(at: place)
    cluster.breakers.connections.acquire()
  }
}

extension ProxyCluster {
  /// Whether the cluster's TCP connections end at the instance that the proxy has chosen. A gateway in between chooses
  /// an instance for each connection, and could not do so for a reused connection.
  var mayPersist: Bool {
    guard ["", "tcp"].contains(`protocol`), discovery == .followed, let tls, tls.files == nil, let source else {
      return false
    }
    return source.gateways == .none && source.peer.isEmpty && !source.isOutsideMesh
  }
}
