import AsyncHTTPClient
import Basics
import Model
import NIOCore
import NIOPosix
import NIOSSL
import ProconsulSystem
import TransportSecurity

/// Describes a failed provider request in Consul's words.
struct ProviderFailure {
  private let service: String
  private let host: String
  private let port: Int

  /// - Parameter dialled: the proxy, if there is one.
  init(_ url: String, dialled: (host: String, port: Int)? = nil) {
    let address = WebAddress(url)
    service = address?.host ?? url
    host = dialled?.host ?? service
    port = dialled?.port ?? address?.port ?? 80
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
      return HandshakeFailure(expected: service, now: Int(clamping: WallClock.seconds)).describe(
        error, certificate: nil)
    default: return "\(error)"
    }
  }
}
