import Basics
import NIOCore
import NIOHTTP1
import ProconsulSystem

/// Why an operation failed, for users. The errors of the network libraries describe themselves by their Swift names.
package func plainReason(of error: any Error) -> String {
  switch error {
  case let error as IOError: errnoText(error.errnoCode)
  case is SocketAddressError, is SocketAddressError.UnknownHost: "no such host or address"
  case is ChannelError: "the connection was closed"
  case HTTPParserError.invalidEOFState: "unexpected EOF"
  case HTTPParserError.invalidHeaderToken: "a header of the request or of the response has an invalid name or value"
  case is HTTPParserError: "the answer is not HTTP; check the port, and whether it needs https://"
  case is CancellationError: "interrupted"
  case let failure as ConnectionFailure where failure.kind == .plaintext:
    "http: server gave HTTP response to HTTPS client"
  default: ConnectionSecurity.cause(of: error) ?? "\(error)"
  }
}

extension ConnectionFailure {
  /// Why an HTTP request has no response.
  init(ofRequest error: any Error) { self.init(ConnectionFailure(error).kind, plainReason(of: error)) }
}
