import NIOCore

/// # HTTPEngine
///
/// HTTP/1 for servers: sockets, TLS, connections, requests and the bytes of responses. It knows nothing of what is served:
/// whoever serves something writes a `RequestHandler`.
///
///     socket ── Connection ── RequestParser ──▸ RequestHandler.receive(request, response)
///                   └──────── HeadWriter ◂───── ResponseWriter ◂──────┘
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
package protocol RequestHandler: Sendable {
  /// Gets the requests of the connections of one event loop, on that loop, as soon as their heads are there. Each has to be
  /// answered once through `response`, now or later.
  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep
  /// Whether a request is served although its client has more connections than it may.
  func isEssential(_ request: IncomingRequest) -> Bool
  /// A client was turned away because it has `limit` connections.
  func refusedConnection(from address: String, limit: Int)
}

extension RequestHandler {
  package func isEssential(_ request: IncomingRequest) -> Bool { false }
  package func refusedConnection(from address: String, limit: Int) {}
}

/// What a connection does with a request after its head.
package enum NextStep {
  /// Nothing: the handler answers, or has answered, without the body. One that arrives all the same is discarded.
  case respond
  /// Waits for the body, at most `limit` bytes, and hands it to `finish`, which has to see to the response. With `sink`, the
  /// body goes there while it comes in, and `finish` gets an empty one.
  case readBody(
    limit: Int, into: (any BodySink)? = nil, finish: (_ body: Result<ByteBuffer, BodyError>) -> Void)
  /// Answers that the request is malformed, and closes: the client cannot be trusted to be understood.
  case reject
}

/// Why a body did not come in. The connection closes after the response if the client may still be sending.
package enum BodyError: Error, Equatable {
  /// So many bytes came or were announced.
  case tooLarge(size: Int)
  /// The sink could not take it.
  case notStored(String)
}

/// Takes bodies that are too large for memory, on the event loop of their connection.
package protocol BodySink: AnyObject {
  func write(_ bytes: ByteBuffer)
  /// Bytes that came so far.
  var size: Int { get }
  /// Whether the client has to wait.
  var isCongested: Bool { get }
  /// Whether everything that came is in its place.
  var isSettled: Bool { get }
  /// What went wrong, if anything did.
  var failure: String? { get }
  /// To be called on the event loop whenever one of these has changed by itself.
  var onProgress: (() -> Void)? { get set }
}

/// Somebody who works on a response while the client waits.
package protocol PendingResponse: AnyObject {
  /// Whether the response may take as long as the client has patience for. Then a client that sends nothing more is taken for
  /// gone.
  var isLongLived: Bool { get }
  /// Whether it depends on others when there will be a response. A server that stops does not wait for it.
  var isWaiting: Bool { get }
  /// The client is gone.
  func cancel()
}
