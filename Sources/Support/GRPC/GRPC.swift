package import Basics
package import NIOCore
package import NIOHPACK

/// # GRPC
///
/// gRPC over HTTP/2 on the event loops of connections: message framing, calls with metadata, status and flow control, and
/// keepalive, for servers (`GRPCServer`) and clients (`GRPCConnection`). Handlers run on the event loop of the connection,
/// message by message, without a task per call. This module does not know the content of messages, nor how connections are made.
///
///     channel ── NIOHTTP2Handler ── GRPCKeepalive          one per connection
///                     └── GRPCServerCall → GRPCCallHandler     one per call

/// Limits and timeouts of a connection.
package struct GRPCSettings: Sendable {
  /// Maximum size of a received message in bytes.
  package var messageBytesMax = 8 << 20
  /// Maximum number of concurrent calls of the peer.
  package var callsMax = 16_384
  /// How long a client may take from connecting to its first call.
  package var firstCallTimeout = TimeAmount.seconds(20)
  /// How long the peer may be silent before it gets a keepalive ping.
  package var pingInterval = TimeAmount.seconds(30)
  /// How long the response to a ping may take.
  package var pingTimeout = TimeAmount.seconds(10)
  /// Minimum time between pings of an idle peer. A peer that pings more often is disconnected.
  package var pingIntervalMin = TimeAmount.seconds(15)
  /// Maximum bytes that a call may have buffered before it must stop sending.
  package var outboundBytesMax = 256 << 10
  /// Where a server counts its connections and calls.
  package var metrics = GRPCMetrics.agents

  package init() {}
}

/// The status of a finished call (gRPC, "Status codes").
package struct GRPCStatus: Error, Sendable, Equatable, CustomStringConvertible {
  package enum Code: Int, Sendable {
    case ok = 0
    case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists, permissionDenied
    case resourceExhausted, failedPrecondition, aborted, outOfRange, unimplemented, `internal`, unavailable, dataLoss
    case unauthenticated
  }

  package var code: Code
  package var message: String
  /// For callers: whether the server has sent this status. Otherwise it describes a failure of the connection.
  package var isFromServer = false
  /// For callers: false if the request certainly never left.
  package var wasSent = true
  /// For callers: the server's `grpc-status-details-bin`, in base 64.
  package var details: String?
  /// For callers: how the connection has failed, if that is known.
  package var failureKind = ConnectionFailure.Kind.other

  package static func == (a: GRPCStatus, b: GRPCStatus) -> Bool { a.code == b.code && a.message == b.message }

  package init(_ code: Code, _ message: String = "") {
    self.code = code
    self.message = message
  }

  package init(_ failure: ConnectionFailure) {
    self.init(.unavailable, failure.description)
    failureKind = failure.kind
  }

  package var failure: ConnectionFailure { ConnectionFailure(failureKind, message) }

  package static let ok = GRPCStatus(.ok)
  /// The server closed the connection without sending data, as servers without gRPC support do.
  package static let notSpoken = GRPCStatus(
    .unimplemented, "the server closed the connection without a response: it does not support gRPC")

  package var description: String { "rpc error: code = \(code) desc = \(message)" }
}

/// The request headers of a call.
package struct GRPCRequest: Sendable {
  /// `/package.Service/Method`.
  package var path: String
  package var authority = ""
  /// The caller's additional headers.
  package var metadata = HPACKHeaders()
}
