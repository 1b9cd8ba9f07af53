import AsyncHTTPClient
import Basics
import Model
import NIOCore
import NIOPosix
import NIOSSL
import ProconsulAuthentication
import TransportSecurity

#if canImport(Glibc)
  import Glibc
#endif

/// Sends HTTP requests to identity providers, with limits for response size and time. Redirects are not followed, so requests
/// go only to the hosts configured in the auth method.
package struct ProviderClient: ProviderTransport {
  /// For providers with certificates from the system's CAs. Lives as long as the process.
  private static let system = HTTPClient(
    eventLoopGroupProvider: .singleton, configuration: configuration(.makeClientConfiguration()))

  package init() {}

  static func configuration(_ tls: TLSConfiguration) -> HTTPClient.Configuration {
    var settings = HTTPClient.Configuration()
    settings.tlsConfiguration = tls
    settings.redirectConfiguration = .disallow
    settings.timeout = .init(connect: .seconds(10), read: .seconds(15))
    settings.decompression = .disabled
    // Report a refused connection at once instead of retrying: a user is waiting to log in.
    settings.connectionPool.retryConnectionEstablishment = false
    return settings
  }

  package func perform(
    _ request: OutboundRequest, _ completion: @escaping @Sendable (Result<OutboundResponse, OutboundFailure>) -> Void
  ) {
    Task { completion(await Self.answer(request)) }
  }

  private static func answer(_ request: OutboundRequest) async -> Result<OutboundResponse, OutboundFailure> {
    guard case .authorities(let pem) = request.trust else { return await ask(request, through: system) }
    let client: HTTPClient
    do {
      var tls = TLSConfiguration.makeClientConfiguration()
      tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)))
      client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration(tls))
    } catch {
      return .failure(OutboundFailure("tls: \(error)"))
    }
    let result = await ask(request, through: client)
    // Fails only if already shut down.
    try? await client.shutdown()
    return result
  }

  static func ask(
    _ request: OutboundRequest, through client: HTTPClient
  ) async -> Result<OutboundResponse, OutboundFailure> {
    var sent = HTTPClientRequest(url: request.url)
    sent.method = .init(rawValue: request.method.rawValue)
    for (name, value) in request.headers { sent.headers.replaceOrAdd(name: name, value: value) }
    if request.method != .get { sent.body = .bytes(ByteBuffer(bytes: request.body)) }
    do {
      if request.delay > .zero { try await Task.sleep(for: request.delay.duration) }
      let response = try await client.execute(sent, timeout: .nanoseconds(request.timeout.nanoseconds))
      let body = try await response.body.collect(upTo: request.answerLimit)
      var answer = OutboundResponse(
        status: Int(response.status.code), reason: response.status.reasonPhrase, body: Array(body.readableBytesView))
      answer.entityTag = response.headers.first(name: "etag")
      return .success(answer)
    } catch {
      return .failure(OutboundFailure(ProviderFailure(request.url).describe(error)))
    }
  }
}

/// Describes a failed provider request in Consul's words.
struct ProviderFailure {
  let host: String
  let port: Int

  init(_ url: String) {
    let address = WebAddress(url)
    host = address?.host ?? url
    port = address?.port ?? 80
  }

  func describe(_ error: any Error) -> String {
    switch error {
    case let error as IOError: return "dial tcp \(host):\(port): connect: \(errnoText(error.errnoCode))"
    case let error as NIOConnectionError:
      if let failure = error.connectionErrors.first { return describe(failure.error) }
      if error.dnsAError != nil || error.dnsAAAAError != nil { return "dial tcp: lookup \(host): no such host" }
      return "dial tcp \(host):\(port): unreachable"
    case ChannelError.connectTimeout: return "dial tcp \(host):\(port): i/o timeout"
    case is NIOTooManyBytesError: return "the response is too large"
    case let error as HTTPClientError:
      switch error {
      case .connectTimeout: return "dial tcp \(host):\(port): i/o timeout"
      case .deadlineExceeded, .readTimeout, .getConnectionFromPoolTimeout: return "request timed out"
      case .remoteConnectionClosed: return "EOF"
      default: return error.shortDescription
      }
    case is NIOSSLError, is NIOSSLExtraError, is BoringSSLError:
      return HandshakeFailure(expected: host, now: Int(clamping: time(nil))).describe(error, certificate: nil)
    default: return "\(error)"
    }
  }
}
