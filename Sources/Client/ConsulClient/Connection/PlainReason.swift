import Basics
import NIOCore
import NIOHTTP1
import NIOPosix
import ProconsulDialing
import ProconsulSystem

/// Why an operation failed, for users. The errors of the network libraries describe themselves by their Swift names.
package func plainReason(of error: any Error) -> String {
  switch error {
  case let error as IOError: errnoText(error.errnoCode)
  case let error as NIOConnectionError:
    error.connectionErrors.first.map { plainReason(of: $0.error) } ?? "no such host: \(error.host)"
  case let error as LookupFailure: error.description
  case is SocketAddressError, is SocketAddressError.UnknownHost: "no such host or address"
  case ChannelError.connectTimeout: "i/o timeout"
  case is ChannelError: "the connection was closed"
  case HTTPParserError.invalidEOFState: "unexpected EOF"
  case is HTTPParserError: "the answer is not HTTP; check the port, and whether it needs https://"
  case is CancellationError: "interrupted"
  default: ConnectionSecurity.cause(of: error) ?? "\(error)"
  }
}
