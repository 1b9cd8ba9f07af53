package import NIOCore

/// # HTTPServer
///
/// An HTTP server: sockets, TLS, connections, requests and the bytes of responses. It knows nothing of what is served:
/// applications implement a `RequestHandler`.
///
///     socket ── Connection ── RequestParser ──▸ RequestHandler.receive(request, response)
///                   └──────── HeadWriter ◂───── ResponseWriter ◂──────┘
///
/// If a TLS handshake selects HTTP/2, an `HTTP2Connection` with its streams takes the place of the `HTTP1Connection`. Handlers see
/// no difference.
///
/// An `HTTPServer` has one handler per event loop. What a handler keeps therefore needs no lock, and a request that can be
/// answered at once is answered on the event loop that received it, without a task or a copy.
///
///     struct Greeter: RequestHandler {
///       func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
///         guard request.method == .put else {
///           response.send(.ok, text: "Hello\n")
///           return .respond
///         }
///         return .readBody(limit: 1 << 20) { body in
///           switch body {
///           case .success(let bytes): response.send(.ok, text: "\(bytes.readableBytes) bytes\n")
///           case .failure: response.send(.contentTooLarge, text: "")
///           }
///         }
///       }
///     }
package protocol RequestHandler {
  /// Called on the connection's event loop as soon as a request's head has arrived. Each request must be answered
  /// exactly once through `response`, now or later.
  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep
  /// Whether a request is served even if its client exceeds the connection limit.
  func isEssential(_ request: IncomingRequest) -> Bool
  /// A connection or a stream was rejected because its client has used up its `limit` of connections.
  func refusedConnection(from address: String, limit: Int)
}

extension RequestHandler {
  package func isEssential(_ request: IncomingRequest) -> Bool { false }
  package func refusedConnection(from address: String, limit: Int) {}
}

/// What a connection does with a request after its head.
package enum NextStep {
  /// Nothing: the handler responds without the body, which is discarded.
  case respond
  /// Reads a body of at most `limit` bytes and passes it to `finish`, which must respond. With `sink`, the body is
  /// streamed there and `finish` receives an empty one.
  case readBody(
    limit: Int, into: (any BodySink)? = nil, finish: (_ body: Result<ByteBuffer, BodyError>) -> Void)
  /// Rejects the request as malformed. With HTTP/1, that closes the connection.
  case reject
}

/// Why a body could not be received. An HTTP/1 connection closes after the response if the client may still be sending.
package enum BodyError: Error, Equatable {
  /// `size` bytes were received or announced.
  case tooLarge(size: Int)
  /// The sink failed.
  case notStored(String)
}

/// Stores bodies that are too large for memory. Used on the event loop of their connection.
package protocol BodySink: AnyObject {
  func write(_ bytes: ByteBuffer)
  /// The number of bytes received so far.
  var size: Int { get }
  /// Whether the client has to wait.
  var isCongested: Bool { get }
  /// Whether all received bytes are stored.
  var isSettled: Bool { get }
  /// What went wrong, if anything did.
  var failure: String? { get }
  /// The sink calls this on the event loop when one of these properties changes asynchronously.
  var onProgress: (() -> Void)? { get set }
}

/// The producer of a deferred response.
package protocol PendingResponse: AnyObject {
  /// Whether the response may take indefinitely long. A client that half-closes is then considered gone.
  var isLongLived: Bool { get }
  /// Whether the response waits for an external event. Shutdown does not wait for it.
  var isWaiting: Bool { get }
  /// The client is gone.
  func cancel()
}
