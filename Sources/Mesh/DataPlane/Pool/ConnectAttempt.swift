import Model
import NIOCore
import NIOSSL
import ProconsulProxySpec
import TransportSecurity

/// Establishes one upstream connection within the cluster's connect timeout: dials, completes the TLS handshake, and checks
/// the server's identity.
final class ConnectAttempt {
  typealias Completion = (Connection?) -> Void

  /// A TLS context that offers an additional protocol, and the action to take instead of completing if the server
  /// rejects the offer.
  struct Offer {
    let context: TLSContext
    let refused: () -> Void
  }

  private enum State {
    case dialing(Completion)
    case handshaking(Connection, Completion)
    case finished
  }

  private let cluster: Cluster
  private let endpoint: ProxyEndpoint
  private let offer: Offer?
  private var state: State
  private var timer: Scheduled<Void>?
  private var worker: Worker { cluster.worker }

  private init(cluster: Cluster, endpoint: ProxyEndpoint, offer: Offer?, completion: @escaping Completion) {
    self.offer = offer
    self.cluster = cluster
    self.endpoint = endpoint
    state = .dialing(completion)
  }

  /// - Parameter completion: receives the connection, or nil. It is called once, and never before this returns.
  static func start(
    to endpoint: ProxyEndpoint, in cluster: Cluster, offering offer: Offer? = nil, completion: @escaping Completion
  ) {
    ConnectAttempt(cluster: cluster, endpoint: endpoint, offer: offer, completion: completion).dial()
  }

  private func dial() {
    worker.assertInEventLoop()
    let timeout = cluster.settings.connectTimeout.timeout(default: .seconds(5))
    cluster.breakers.connections.acquire()
    cluster.stats.connections += 1
    timer = worker.isolatedLoop.scheduleTask(in: timeout) { self.fail("timed out") }
    worker.isolatedLoop.execute { [self] in
      let channel = worker.environment.dialer.dial(endpoint, timeout: timeout, on: worker.loop)
      channel.assumeIsolated().whenComplete { self.dialed($0) }
    }
  }

  private func dialed(_ result: Result<any Channel, any Error>) {
    let connection: Connection
    do {
      connection = try Connection(result.get(), worker: worker)
    } catch {
      cluster.breakers.connections.release()
      fail("\(error)")
      return
    }
    connection.onClose.append { self.closed(connection) }
    guard case .dialing(let completion) = state else {
      // The attempt has timed out meanwhile.
      connection.abort()
      return
    }
    state = .handshaking(connection, completion)
    if endpoint.socketPath.isEmpty { cluster.settings.keepAlive?.apply(to: connection.channel) }
    if let tls = cluster.settings.tls {
      startHandshake(on: connection, tls)
    } else {
      succeed()
    }
  }

  private func startHandshake(on connection: Connection, _ tls: ClusterTLS) {
    guard let context = offer?.context ?? cluster.tlsContext else {
      fail("the cluster's TLS settings are unusable")
      return
    }
    connection.onHandshake = { [self] _ in
      if let certificate = connection.peerCertificate, tls.accepts(certificate) {
        succeed()
      } else {
        worker.countRejection(.wrongIdentity)
        fail("the server certificate does not identify \(tls.identities.joined(separator: " or "))")
      }
    }
    do {
      try connection.startTLS(context.clientHandlerWithoutNameCheck(ServerName(asked: tls.serverName, accepted: [])))
    } catch {
      fail("\(error)")
    }
  }

  /// Also called for a connection that was established long ago.
  private func closed(_ connection: Connection) {
    cluster.breakers.connections.release()
    guard case .handshaking = state else { return }
    // Detects the alert of RFC 7301 section 3.2, which the TLS library exposes only as text.
    if let offer, let error = connection.error, "\(error)".contains("NO_APPLICATION_PROTOCOL") {
      _ = finish()
      return offer.refused()
    }
    if case .handshakeFailed? = connection.error as? NIOSSLError { worker.countRejection(.handshake) }
    fail(connection.failureText)
  }

  private func succeed() {
    guard case .handshaking(let connection, let completion) = finish() else { return }
    completion(connection)
  }

  private func fail(_ reason: String) {
    let completion: Completion
    switch finish() {
    case .dialing(let pending):
      completion = pending
    case .handshaking(let connection, let pending):
      connection.abort()
      completion = pending
    case .finished:
      return
    }
    cluster.stats.connectFailures += 1
    worker.logThrottled(
      "cannot connect to an instance",
      ["service": cluster.settings.service, "instance": endpoint.name, "error": reason])
    completion(nil)
  }

  /// - Returns: the previous state.
  private func finish() -> State {
    timer.take()?.cancel()
    return exchange(&state, with: .finished)
  }
}
