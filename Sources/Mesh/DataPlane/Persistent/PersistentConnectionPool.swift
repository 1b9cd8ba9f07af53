import NIOCore
import NIOSSL
import ProconsulProxySpec

/// Gives TCP tunnels their connections to one instance: an idle `PersistentConnection` if there is one, or else a new connection.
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
  /// The latest last. They do not count towards the cluster's limit of connections.
  private var idle: [Idle] = []
  private var isDraining = false
  /// Whether the instance has refused a handshake that offers a protocol which it does not know, as programs in Go do.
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

  /// Closes the idle connections, and the others after their tunnels.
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

  /// If one connection fails, the others are no better, and the instance may not be.
  private func reuse(_ persistent: PersistentConnection, _ completion: @escaping Completion) {
    // An instance that is gone without a word must not cost more than a moment before the attempt to connect to it.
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
      // Before `ConnectAttempt` releases its count.
      connection.onClose.insert({ [self] in forget(persistent) }, at: 0)
      completion(persistent.start())
    }
  }

  private func keep(_ persistent: PersistentConnection, until expiry: Int64) {
    guard !isDraining, idle.count < Self.idleMax else { return persistent.end() }
    cluster.breakers.connections.release()
    idle.append(Idle(persistent: persistent, expiry: expiry))
  }

  private func forget(_ persistent: PersistentConnection) {
    guard let place = idle.firstIndex(where: { $0.persistent === persistent }) else { return }
    idle.remove(at: place)
    cluster.breakers.connections.acquire()
  }
}

extension ProxyCluster {
  /// Whether its TCP connections end at the instance that the proxy has chosen. A gateway in between chooses one for each
  /// connection, and would have no say in a connection that is used again.
  var mayPersist: Bool {
    guard ["", "tcp"].contains(`protocol`), discovery == .followed, let tls, tls.files == nil, let source else {
      return false
    }
    return source.gateways == .none && source.peer.isEmpty && !source.isOutsideMesh
  }
}
