package import NIOCore
import NIOHTTP2

/// Sends the response to one request, whole (`send`) or streamed (`begin`, `write`, `end`). Must be used on `loop`.
/// Output after the end of the response, or after the client has disconnected, is dropped.
package struct ResponseWriter {
  /// An enum rather than a protocol, so that the calls for HTTP/1 are direct and can be inlined.
  private enum Target {
    case http1(HTTP1Connection)
    case http2(HTTP2Stream)
  }

  private let target: Target
  /// The number of the request on its HTTP/1 connection.
  private let number: UInt64
  package var observer: (any ResponseObserver)?

  init(connection: HTTP1Connection, number: UInt64) {
    target = .http1(connection)
    self.number = number
  }

  init(_ stream: HTTP2Stream) {
    target = .http2(stream)
    number = 0
  }

  package var loop: any EventLoop {
    switch target {
    case .http1(let connection): connection.loop
    case .http2(let stream): stream.loop
    }
  }

  /// Whether the client still waits for the response, or for more of it.
  package var isOpen: Bool {
    switch target {
    case .http1(let connection): connection.isAnswering(number)
    case .http2(let stream): stream.isAnswering
    }
  }

  /// Registers the producer of a deferred response, which is cancelled if the client disconnects.
  package func deferred(to owner: any PendingResponse) {
    guard isOpen else { return owner.cancel() }
    switch target {
    case .http1(let connection): connection.deferred(to: owner)
    case .http2(let stream): stream.deferred(to: owner)
    }
  }

  // MARK: whole responses

  /// Sends a response, copying its body.
  ///
  /// - Parameter headers: writes whole lines. The connection and length headers are added automatically.
  package func send(
    _ status: HTTPStatus, _ body: UnsafeRawBufferPointer, _ headers: (inout HeadWriter) -> Void = { _ in }
  ) {
    observer?.responding(status, body)
    guard isOpen else { return }
    switch target {
    case .http1(let connection): connection.send(status, body, headers)
    case .http2(let stream): stream.send(status, ByteBuffer(bytes: body), headers)
    }
  }

  package func send(_ status: HTTPStatus, text: String, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    var text = text
    text.withUTF8 { send(status, UnsafeRawBufferPointer($0), headers) }
  }

  /// Sends a response without copying its body.
  package func send(_ status: HTTPStatus, sharing body: ByteBuffer, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    observer?.responding(status, nil)
    guard isOpen else { return }
    switch target {
    case .http1(let connection): connection.send(status, sharing: body, headers)
    case .http2(let stream): stream.send(status, body, headers)
    }
  }

  // MARK: streamed responses

  /// Starts a streamed response.
  ///
  /// - Parameter length: the total size in bytes; nil if it is unknown.
  package func begin(_ status: HTTPStatus, length: Int? = nil, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    observer?.responding(status, nil)
    guard isOpen else { return }
    switch target {
    case .http1(let connection): connection.begin(status, length: length, headers)
    case .http2(let stream): stream.begin(status, length: length, headers)
    }
  }

  /// Sends a part. The future succeeds when the socket has accepted it and the next may follow, and fails if the client
  /// is gone.
  package func write(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    guard isOpen, part.readableBytes > 0 else { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
    switch target {
    case .http1(let connection): return connection.write(part)
    case .http2(let stream): return stream.write(part)
    }
  }

  /// Whether the client keeps up with what is sent.
  package var isWritable: Bool {
    switch target {
    case .http1(let connection): isOpen && connection.isWritable
    case .http2(let stream): isOpen && stream.isWritable
    }
  }

  /// Completes the response.
  package func end() {
    guard isOpen else { return }
    switch target {
    case .http1(let connection): connection.end()
    case .http2(let stream): stream.end()
    }
  }

  /// Closes the connection or resets the stream, which tells the client that the response is incomplete.
  package func abort() {
    guard isOpen else { return }
    switch target {
    case .http1(let connection): connection.abort()
    case .http2(let stream): stream.reset(.internalError)
    }
  }
}

/// Observes the response to a request, on its event loop.
package protocol ResponseObserver: AnyObject {
  /// - Parameter body: nil if it is shared or sent in parts.
  func responding(_ status: HTTPStatus, _ body: UnsafeRawBufferPointer?)
}
