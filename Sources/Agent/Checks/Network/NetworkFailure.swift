import Basics
import NIOCore
import NIOHTTP2
import NIOPosix
import NIOSSL
import ProconsulDialing
import ProconsulSystem
import TransportSecurity

/// A network error, worded like the output of Consul's checks.
struct NetworkFailure: Error, Sendable, Equatable {
  enum Stage: Sendable { case dialing, handshake, exchange }

  var text: String
  var stage: Stage

  init(_ text: String, _ stage: Stage = .dialing) {
    self.text = text
    self.stage = stage
  }

  static let endOfStream = NetworkFailure("EOF", .exchange)

  /// A failed connection attempt to `hostPort`; `network` is `tcp`, `udp` or `unix`.
  static func dialing(_ network: String, _ hostPort: String, _ error: any Error) -> NetworkFailure {
    switch error {
    case let failure as NetworkFailure: return failure
    case let failure as LookupFailure: return NetworkFailure("dial \(network): \(failure)")
    case let error as NIOConnectionError:
      guard let last = error.connectionErrors.last else {
        return NetworkFailure("dial \(network): lookup \(error.host): no such host")
      }
      return dialing(network, last.target.hostPortText ?? hostPort, last.error)
    case let error as IOError:
      return NetworkFailure("dial \(network) \(hostPort): connect: \(errnoText(error.errnoCode))")
    case is SocketAddressError: return NetworkFailure("dial \(network): lookup \(hostPort): no such host")
    case ChannelError.connectTimeout: return NetworkFailure("dial \(network) \(hostPort): i/o timeout")
    default: return NetworkFailure("dial \(network) \(hostPort): \(error)")
    }
  }

  /// A read error on an open connection.
  static func reading(_ network: String, _ channel: any Channel, _ error: any Error) -> NetworkFailure {
    switch error {
    case let failure as NetworkFailure: return failure
    case let error as IOError:
      let ends = "\(channel.localAddress?.hostPortText ?? "")->\(channel.remoteAddress?.hostPortText ?? "")"
      return NetworkFailure("read \(network) \(ends): read: \(errnoText(error.errnoCode))", .exchange)
    case is ChannelError, NIOSSLError.uncleanShutdown: return .endOfStream
    case _ where HandshakeFailure.explains(error):
      return NetworkFailure(HandshakeFailure(expected: "", now: 0).describe(error, certificate: nil), .exchange)
    case is NIOHTTP2Errors.UnableToParseFrame:
      return NetworkFailure("the response is not HTTP/2; check the port, and whether it needs TLS", .exchange)
    default: return NetworkFailure("\(error)", .exchange)
    }
  }
}

extension SocketAddress {
  /// `1.2.3.4:80` or `[::1]:80`; nil for other address families.
  var hostPortText: String? {
    guard let ipAddress, let port else { return nil }
    return HostPort(host: ipAddress, port: port).description
  }
}
