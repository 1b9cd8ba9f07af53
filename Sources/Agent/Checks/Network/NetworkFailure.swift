import Basics
import NIOCore
import NIOHTTP2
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

  /// A read error on an open connection.
  static func reading(_ network: String, _ channel: any Channel, _ error: any Error) -> NetworkFailure {
    switch error {
    case let failure as NetworkFailure: return failure
    case let error as IOError:
      let ends = "\(channel.localAddress?.place ?? "")->\(channel.remoteAddress?.place ?? "")"
      return NetworkFailure("read \(network) \(ends): read: \(errnoText(error.errnoCode))", .exchange)
    case is ChannelError, NIOSSLError.uncleanShutdown: return .endOfStream
    case _ where HandshakeFailure.explains(error):
      return NetworkFailure(HandshakeFailure.describe(error).description, .exchange)
    case is NIOHTTP2Errors.UnableToParseFrame:
      return NetworkFailure("the response is not HTTP/2; check the port, and whether it needs TLS", .exchange)
    default: return NetworkFailure("\(error)", .exchange)
    }
  }
}
