import AsyncHTTPClient
import Basics
import Glibc
import Model
import NIOSSL
import ProconsulAuthentication
import ProconsulMeshRules
import ProconsulSubjects
import Synchronization
import TransportSecurity

/// Connections to Vault, with the TLS options of the CA configuration. They are kept between requests. The files are read again
/// after a failure and every few minutes, so renewed certificates need no reload.
final class VaultConnection: ProviderTransport {
  /// Shuts its client down when the last request has ended.
  private final class Pool: Sendable {
    let client: HTTPClient
    let created = ContinuousClock.now

    init(_ configuration: HTTPClient.Configuration) {
      client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { client.shutdown { [client] _ in withExtendedLifetime(client) {} } }
  }

  private static let poolLifetime = Duration.seconds(300)

  private let options: VaultOptions.TLS
  private let pool = Mutex<Pool?>(nil)

  init(_ options: VaultOptions.TLS) { self.options = options }

  func perform(
    _ request: OutboundRequest, _ completion: @escaping @Sendable (Result<OutboundResponse, OutboundFailure>) -> Void
  ) {
    Task { completion(await answer(request)) }
  }

  private func answer(_ request: OutboundRequest) async -> Result<OutboundResponse, OutboundFailure> {
    guard let address = WebAddress(request.url) else { return .failure(OutboundFailure("invalid URL")) }
    var request = request
    // The client verifies the host of the URL. So that becomes the expected name, and is mapped back to the real host.
    if address.isSecure, !options.serverName.isEmpty {
      request.url = "https://\(HostAndPort.join(options.serverName, address.port))\(address.target)"
      request.headers.append(("Host", address.authority))
    }
    let used: Pool
    do {
      used = try await currentPool(for: address)
    } catch {
      return .failure(OutboundFailure("\(error)"))
    }
    let result = await ProviderClient.ask(request, through: used.client)
    let hasFailed = (try? result.get()) == nil
    pool.withLock { if hasFailed, $0 === used { $0 = nil } }
    return result
  }

  private func currentPool(for address: WebAddress) async throws -> Pool {
    if let known = pool.withLock({ $0 }), known.created.duration(to: .now) < Self.poolLifetime { return known }
    let tls = address.isSecure ? try await offloaded { [options] in try Self.tls(options) } : .makeClientConfiguration()
    var configuration = ProviderClient.configuration(tls)
    // Each request has its own limit, and generating a key may take longer than a login.
    configuration.timeout.read = nil
    configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 32
    if address.isSecure, !options.serverName.isEmpty { configuration.dnsOverride = [options.serverName: address.host] }
    let new = Pool(configuration)
    pool.withLock { $0 = new }
    return new
  }

  private static func tls(_ options: VaultOptions.TLS) throws -> TLSConfiguration {
    // Reading a pipe or a device might never end.
    for path in [options.caFile, options.certFile, options.keyFile] where !path.isEmpty {
      var status = stat()
      if stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG { throw NotRegular(path: path) }
    }
    var tls = TLSConfiguration.makeClientConfiguration()
    tls.minimumTLSVersion = .tlsv12
    if options.skipsVerification { tls.certificateVerification = .none }
    if let authorities = try PEMFiles.authorities(file: options.caFile, directory: options.caPath) {
      tls.trustRoots = .certificates(authorities)
    }
    if !options.certFile.isEmpty {
      tls.certificateChain = try PEMFiles.certificates(options.certFile).map { .certificate($0) }
      tls.privateKey = .privateKey(try PEMFiles.privateKey(options.keyFile))
    }
    return tls
  }

  private struct NotRegular: Error, CustomStringConvertible {
    let path: String

    var description: String { "\(path) is not a regular file" }
  }
}
