import Basics
import NIOCore
import NIOHTTP1
import NIOPosix
import ProconsulSystem

#if TLS
  import NIOSSL
  import TransportSecurity
#endif

/// Why an operation failed, for users. The errors of the network libraries describe themselves by their Swift names.
package func plainReason(of error: any Error) -> String {
  switch error {
  case let error as IOError: errnoText(error.errnoCode)
  case let error as NIOConnectionError:
    error.connectionErrors.first.map { plainReason(of: $0.error) } ?? "no such host: \(error.host)"
  case is SocketAddressError, is SocketAddressError.UnknownHost: "no such host or address"
  case ChannelError.connectTimeout: "i/o timeout"
  case is ChannelError: "the connection was closed"
  case HTTPParserError.invalidEOFState: "unexpected EOF"
  case is HTTPParserError: "the answer is not HTTP; check the port, and whether it needs https://"
  case is CancellationError: "interrupted"
  default: tlsReason(of: error) ?? "\(error)"
  }
}

private func tlsReason(of error: any Error) -> String? {
  #if TLS
    guard error is NIOSSLError || error is NIOSSLExtraError || error is BoringSSLError else { return nil }
    return HandshakeFailure(expected: "", now: 0).describe(error, certificate: nil)
  #else
    return nil
  #endif
}
