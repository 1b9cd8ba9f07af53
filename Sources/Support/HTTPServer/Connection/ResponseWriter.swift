import NIOCore

/// Sends the response to one request, whole (`send`) or streamed (`begin`, `write`, `end`). Must be used on `loop`.
/// Output after the end of the response, or after the client has disconnected, is dropped.
package struct ResponseWriter: @unchecked Sendable {
  // Sendable so that completions can carry it to the event loop.

  let connection: Connection
  /// The number of the request on its connection.
  let number: UInt64
  package var observer: (any ResponseObserver)?

  package var loop: any EventLoop { connection.loop }

  /// Whether the client still waits for the response, or for more of it.
  package var isOpen: Bool { connection.isAnswering(number) }

  /// Registers the producer of a deferred response, which is cancelled if the client disconnects.
  package func deferred(to owner: any PendingResponse) {
    if isOpen { connection.deferred(to: owner) } else { owner.cancel() }
  }

  // MARK: whole responses

  /// Sends a response, copying its body.
  ///
  /// - Parameter headers: writes whole lines. The connection and length headers are added automatically.
  package func send(
    _ status: HTTPStatus, _ body: UnsafeRawBufferPointer, _ headers: (inout HeadWriter) -> Void = { _ in }
  ) {
    observer?.responding(status, body)
    if isOpen { connection.send(status, body, headers) }
  }

  package func send(_ status: HTTPStatus, text: String, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    var text = text
    text.withUTF8 { send(status, UnsafeRawBufferPointer($0), headers) }
  }

  /// Sends a response without copying its body.
  package func send(_ status: HTTPStatus, sharing body: ByteBuffer, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    observer?.responding(status, nil)
    if isOpen { connection.send(status, sharing: body, headers) }
  }

  // MARK: streamed responses

  /// Starts a streamed response.
  ///
  /// - Parameter length: the total size in bytes; nil if it is unknown.
  package func begin(_ status: HTTPStatus, length: Int? = nil, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    observer?.responding(status, nil)
    if isOpen { connection.begin(status, length: length, headers) }
  }

  /// Sends a part. The future succeeds when the socket has accepted it and the next may follow, and fails if the client
  /// is gone.
  package func write(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    isOpen && part.readableBytes > 0
      ? connection.write(part) : connection.loop.makeFailedFuture(ChannelError.ioOnClosedChannel)
  }

  /// Whether the client keeps up with what is sent.
  package var isWritable: Bool { isOpen && connection.isWritable }

  /// Completes the response.
  package func end() {
    if isOpen { connection.end() }
  }

  /// Closes the connection, which tells the client that the response is incomplete.
  package func abort() {
    if isOpen { connection.abort() }
  }
}

/// Observes the response to a request, on its event loop.
package protocol ResponseObserver: AnyObject {
  /// - Parameter body: nil if it is shared or sent in parts.
  func responding(_ status: HTTPStatus, _ body: UnsafeRawBufferPointer?)
}
