import AsyncHTTPClient
import Basics
import Model
import NIOCore
import NIOPosix
import NIOSSL
import ProconsulOutbound
import ProconsulSystem
import Synchronization
import TransportSecurity

/// The connections of `OutboundClient`, with one pool for each set of connection settings. TLS files are read again
/// after a failure and every few minutes, so renewed certificates need no reload.
final class OutboundPools: Sendable {
  struct Key: Hashable {
    let route: OutboundRoute
    let proxy: HTTPProxy?
    /// The host that `route.serverName` stands for.
    let realHost: String?

    init(_ given: OutboundRoute, to address: WebAddress, proxy: HTTPProxy?) {
      var route = address.isSecure ? given : OutboundRoute()
      route.followsRedirects = given.followsRedirects
      self.route = route
      self.proxy = proxy
      realHost = route.serverName == nil ? nil : address.host
    }
  }

  /// Shuts its client down when the last request has ended.
  final class Pool: Sendable {
    let client: HTTPClient
    fileprivate let expiry = ContinuousClock.now + .seconds(300)

    fileprivate init(_ configuration: HTTPClient.Configuration) {
      // On macOS the library's default is Network.framework, with which it traps on a client certificate.
      client = HTTPClient(eventLoopGroup: MultiThreadedEventLoopGroup.singleton, configuration: configuration)
    }

    deinit { client.shutdown { [client] _ in withExtendedLifetime(client) {} } }
  }

  private let pools = Mutex<[Key: Pool]>([:])

  func pool(for key: Key) async throws -> Pool {
    if let known = pools.withLock({ $0[key] }), known.expiry > .now { return known }
    let tls = try await NIOThreadPool.singleton.runIfActive { try Self.tls(key.route) }
    let new = Pool(Self.configuration(key, tls))
    pools.withLock { pools in
      pools = pools.filter { $0.value.expiry > .now }
      pools[key] = new
    }
    return new
  }

  func failed(_ pool: Pool, _ key: Key) {
    pools.withLock { if key.route.readsFiles, $0[key] === pool { $0[key] = nil } }
  }

  private static func configuration(_ key: Key, _ tls: TLSConfiguration) -> HTTPClient.Configuration {
    var settings = HTTPClient.Configuration()
    settings.tlsConfiguration = tls
    if !key.route.followsRedirects { settings.redirectConfiguration = .disallow }
    settings.timeout = .init(connect: .seconds(10))
    settings.decompression = .disabled
    // The request's own retry rule decides about retries.
    settings.connectionPool.retryConnectionEstablishment = false
    settings.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 32
    // These hooks are the library's only public access to its sockets.
    let keepAlive: @Sendable (any Channel) -> EventLoopFuture<Void> = { channel in
      channel.eventLoop.submit { channel.keepAlive() }
    }
    settings.http1_1ConnectionDebugInitializer = keepAlive
    settings.http2ConnectionDebugInitializer = keepAlive
    if let name = key.route.serverName, let host = key.realHost { settings.dnsOverride = [name: host] }
    if let proxy = key.proxy {
      let authorization = proxy.credentials.map { HTTPClient.Authorization.basic(credentials: $0.revealed) }
      settings.proxy = .server(host: proxy.host, port: proxy.port, authorization: authorization)
    }
    return settings
  }

  private static func tls(_ route: OutboundRoute) throws -> TLSConfiguration {
    var tls = TLSConfiguration.makeClientConfiguration()
    tls.minimumTLSVersion = .tlsv12
    switch route.trust {
    case .system: break
    case .unverified: tls.certificateVerification = .none
    case .authorities(let pem): tls.trustRoots = .certificates(try certificates(pem, "the CA"))
    case .files(let file, let directory):
      if let found = try PEMFiles.authorities(file: regular(file), directory: directory) {
        tls.trustRoots = .certificates(found)
      }
    }
    switch route.identity {
    case nil: break
    case .pem(let certificate, let key):
      tls.certificateChain = try certificates(certificate, "the client certificate").map { .certificate($0) }
      guard let key = try? NIOSSLPrivateKey(bytes: Array(key.revealed.utf8), format: .pem) else {
        throw OutboundFailure("the client key is not an unencrypted key in PEM")
      }
      tls.privateKey = .privateKey(key)
    case .files(let certificate, let key):
      tls.certificateChain = try PEMFiles.certificates(regular(certificate)).map { .certificate($0) }
      tls.privateKey = .privateKey(try PEMFiles.privateKey(regular(key)))
    }
    return tls
  }

  /// Requires a regular file, because reading a pipe or a device might never end.
  private static func regular(_ path: String) throws(OutboundFailure) -> String {
    guard let kind = FileSystem.kind(of: path), kind != .regular else { return path }
    throw OutboundFailure("\(path) is not a regular file")
  }

  private static func certificates(_ pem: String, _ what: String) throws(OutboundFailure) -> [NIOSSLCertificate] {
    guard !pem.isEmpty, let found = try? NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)), !found.isEmpty else {
      throw OutboundFailure("\(what) is not a certificate in PEM")
    }
    return found
  }
}
