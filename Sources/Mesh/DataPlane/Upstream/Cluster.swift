import Basics
import Logging
import Model
import NIOCore
import NIOPosix
import NIOSSL
import ProconsulProxySpec
import TransportSecurity

/// A cluster as one worker uses it. It outlives changes of the configuration, and so do its connections.
final class Cluster {
  let worker: Worker
  let breakers: Breakers
  let traffic = Traffic()
  private(set) var settings = ProxyCluster()
  /// For failover.
  var alternatives: [Cluster] = []
  var budget = RetryBudget()
  private var balancer = Balancer(seed: .random(in: 0 ... .max))
  private var tls: NIOSSLContext?
  private var knowsHTTP2 = false

  init(_ breakers: Breakers, _ worker: Worker) { (self.breakers, self.worker) = (breakers, worker) }

  func update(_ new: ProxyCluster, _ configuration: Configuration) {
    tls = configuration.clusterTLS[new.name]
    // Connections that were made to another identity must not be used any more.
    if new.tls != settings.tls { retire() }
    if new == settings { return }
    settings = new
    knowsHTTP2 = new.speaksHTTP2
    for instance in balancer.update(new, home: configuration.snapshot.locality) { instance.pool.take()?.retire() }
  }

  func retire() { for instance in balancer.instances { instance.pool.take()?.retire() } }

  /// The service behind a sidecar is spoken to as the caller speaks.
  func usesHTTP2(for caller: any Stream) -> Bool { knowsHTTP2 && (settings.role != .local || caller.isHTTP2) }

  /// Where a request or connection goes, after failover.
  func choose(hash: UInt64?, avoiding failed: Instance?, _ arrival: Arrival, _ now: NIODeadline) -> (Cluster, Instance)?
  {
    switch settings.discovery {
    case .failover:
      let next =
        alternatives.first { $0.balancer.isWorking(now) } ?? alternatives.first { !$0.balancer.instances.isEmpty }
      return next?.choose(hash: hash, avoiding: failed, arrival, now)
    case .original: return arrival.destination.map { (self, Instance(ProxyEndpoint($0.address.description, $0.port))) }
    case .followed, .fixed, .dns: return balancer.choose(hash: hash, avoiding: failed, now).map { (self, $0) }
    }
  }

  func pool(of instance: Instance) -> Pool {
    if let pool = instance.pool { return pool }
    let pool = Pool(self, instance)
    if settings.discovery == .original { pool.retire() } else { instance.pool = pool }
    return pool
  }

  func record(_ instance: Instance, succeeded: Bool, since start: NIODeadline, _ now: NIODeadline) {
    guard let time = balancer.record(instance, succeeded: succeeded, in: now - start, now) else { return }
    traffic.ejections += 1
    worker.logger.warning(
      "ejected an instance that keeps failing",
      metadata: ["service": "\(settings.service)", "instance": "\(instance.name)", "for": "\(time)"])
  }

  // MARK: Connecting

  /// - Parameter done: gets a connection whose other end has shown who it is, or nil; never before this returns.
  func connect(to endpoint: ProxyEndpoint, _ done: @escaping (Connection?) -> Void) {
    let timeout = settings.connectTimeout.limit(usual: .seconds(5))
    var (waiting, opened) = (Optional(done), Connection?.none)
    func fail(_ reason: String) {
      guard let done = waiting.take() else { return }
      opened?.abort()
      traffic.connectFailures += 1
      worker.complain(
        "cannot connect to an instance", ["service": settings.service, "instance": endpoint.name, "error": reason])
      done(nil)
    }
    breakers.connections.add()
    traffic.connections += 1
    let loop = worker.loop.assumeIsolated()
    let timer = loop.scheduleTask(in: timeout) { fail("timed out") }
    func succeed(_ connection: Connection) {
      timer.cancel()
      if let done = waiting.take() { done(connection) } else { connection.abort() }
    }
    func begin(_ channel: any Channel) throws {
      let connection = try Connection(channel, worker)
      opened = connection
      connection.onClose.append { [breakers, worker] in
        breakers.connections.remove()
        timer.cancel()
        if waiting != nil, case .handshakeFailed? = connection.error as? NIOSSLError { worker.count(.handshake) }
        fail(connection.error.map { "\($0)" } ?? "closed")
      }
      guard let wanted = settings.tls, waiting != nil else { return succeed(connection) }
      guard let tls else { return fail("its TLS settings cannot be used") }
      let handler = try NIOSSLClientHandler(
        context: tls, serverHostname: wanted.serverName.isEmpty ? nil : wanted.serverName)
      connection.onHandshake = { [self] _ in
        guard let certificate = connection.peerCertificate, wanted.accepts(certificate) else {
          worker.count(.wrongIdentity)
          return fail("its certificate is not that of \(wanted.identities.joined(separator: " or "))")
        }
        succeed(connection)
      }
      try connection.secure(with: handler)
    }
    loop.execute { [self] in
      dial(endpoint, timeout).assumeIsolated().whenComplete { [self] result in
        do {
          try begin(result.get())
        } catch {
          if opened == nil { breakers.connections.remove() }
          timer.cancel()
          fail("\(error)")
        }
      }
    }
  }

  private func dial(_ endpoint: ProxyEndpoint, _ timeout: TimeAmount) -> EventLoopFuture<any Channel> {
    guard var bootstrap = ClientBootstrap(validatingGroup: worker.loop), (0...65535).contains(endpoint.port) else {
      return worker.loop.makeFailedFuture(SocketAddressError.unsupported)
    }
    bootstrap = bootstrap.connectTimeout(timeout).channelOption(.allowRemoteHalfClosure, value: true)
      .channelOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator.ofProxy).channelOption(
        .maxMessagesPerRead, value: 1
      )
      .channelOption(.writeBufferWaterMark, value: .ofProxy).channelOption(.socketOption(.so_keepalive), value: 1)
    if !endpoint.socketPath.isEmpty { return bootstrap.connect(unixDomainSocketPath: endpoint.socketPath) }
    if let address = try? SocketAddress(ipAddress: endpoint.address, port: endpoint.port) {
      return bootstrap.connect(to: address)
    }
    return bootstrap.connect(host: endpoint.address, port: endpoint.port)
  }
}

extension ChannelOptions.Types.WriteBufferWaterMark {
  /// Above what one turn reads, so that a connection that keeps up is never held back.
  static var ofProxy: Self { Self(low: 128 << 10, high: 320 << 10) }
}

extension AdaptiveRecvByteBufferAllocator {
  /// One large read in a turn instead of several small ones. Only connections that fill their buffer get a larger one.
  static var ofProxy: Self { Self(minimum: 2048, initial: 2048, maximum: 256 << 10) }
}

extension ProxyCluster {
  var speaksHTTP2: Bool { `protocol` == "http2" || `protocol` == "grpc" }
}

extension ClusterTLS {
  /// Whether a certificate, whose signature TLS has verified, is that of the one who was called.
  func accepts(_ certificate: NIOSSLCertificate) -> Bool {
    let names = CertificateNames(certificate)
    let uris = names.uris
    guard files != nil else { return uris.count == 1 && identities.contains(uris[0]) }
    return identities.isEmpty
      || identities.contains {
        uris.contains($0) || names.cover($0) || IPAddress($0).map(names.addresses.contains) == true
      }
  }
}

extension NIOSSLCertificate {
  /// TLS does not ask this when it resumes a session.
  var hasExpired: Bool { notValidAfter < Int(WallClock.seconds) }

  var uris: [String] { CertificateNames(self).uris }
}
