import NIOCore

/// A piece of a request or a response.
enum Part {
  case head(Head, ends: Bool)
  case body(ByteBuffer, ends: Bool)
  case trailers(Headers)

  /// Whether it is the last part of its message.
  var ends: Bool {
    switch self {
    case .head(_, let ends), .body(_, let ends): ends
    case .trailers: true
    }
  }

  var bodySize: Int {
    if case .body(let bytes, _) = self { bytes.readableBytes } else { 0 }
  }
}

/// One request and its response on one connection. A stream releases its delegate when both have ended, and when it fails
/// or is reset. It must not be used after that.
protocol HTTPStream: AnyObject {
  var delegate: (any StreamDelegate)? { get set }
  var isHTTP2: Bool { get }
  func send(_ part: Part)
  /// Applies back-pressure to the peer, or lifts it.
  func setPaused(_ isPaused: Bool)
  func reset()
}

protocol StreamDelegate: AnyObject {
  func received(_ part: Part)
  func failed(_ failure: Failure)
  /// The peer has fallen behind with reading, or has caught up.
  func backPressureChanged(_ isCongested: Bool)
  /// Called about once a second.
  func tick(_ now: NIODeadline)
}

extension HTTPStream {
  /// Sends a complete response that the proxy makes itself.
  func sendLocalReply(to request: Head, status: Int, body: String, contentType: String = "text/plain") {
    let head = Head(status: status)
    head.headers.add("content-type", contentType)
    head.contentLength = body.utf8.count
    let hasBody = request.method != "HEAD"
    send(.head(head, ends: !hasBody))
    if hasBody { send(.body(ByteBuffer(string: body), ends: true)) }
  }

  /// Reports a failure as a gRPC status if the request is a gRPC call, and as an HTTP status otherwise.
  func sendLocalReply(to request: Head, failure: Failure) {
    guard request.headers["content-type"]?.begins(with: "application/grpc") == true else {
      sendLocalReply(to: request, status: failure.codes.http, body: failure.rawValue)
      return
    }
    let head = Head(status: 200)
    head.headers = [
      "content-type": "application/grpc", "grpc-status": String(failure.codes.grpc), "grpc-message": failure.rawValue,
    ]
    send(.head(head, ends: true))
  }
}
