import NIOCore

/// Where the response to one request goes: at once (`send`), or in parts (`begin`, `write`, `end`). To be used on `loop` only.
/// What comes after the response has ended, or after the client has gone, is dropped.
package struct ResponseWriter: @unchecked Sendable {
  // Sendable so that completions can carry it to the event loop.

  let connection: Connection
  /// Of the request on its connection.
  let number: UInt64
  package var observer: (any ResponseObserver)?

  package var loop: any EventLoop { connection.loop }

  /// Whether the client still waits for the response, or for more of it.
  package var isOpen: Bool { connection.isAnswering(number) }

  /// Tells who works on a response that comes later: they learn when the client goes away.
  package func deferred(to owner: any PendingResponse) {
    if isOpen { connection.deferred(to: owner) } else { owner.cancel() }
  }

  // MARK: at once

  /// Answers with a body that is copied.
  ///
  /// - Parameter headers: writes whole lines. Those about the connection and the length of the body are written here.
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

  /// Answers with a body that others may share.
  package func send(_ status: HTTPStatus, sharing body: ByteBuffer, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    observer?.responding(status, nil)
    if isOpen { connection.send(status, sharing: body, headers) }
  }

  // MARK: in parts

  /// Begins a response that goes out in parts.
  ///
  /// - Parameter length: bytes of all parts; nil if nobody knows.
  package func begin(_ status: HTTPStatus, length: Int? = nil, _ headers: (inout HeadWriter) -> Void = { _ in }) {
    observer?.responding(status, nil)
    if isOpen { connection.begin(status, length: length, headers) }
  }

  /// Sends a part and tells when the system has taken it, which is when the next should follow, or that the client is gone.
  package func write(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    isOpen && part.readableBytes > 0
      ? connection.write(part) : connection.loop.makeFailedFuture(ChannelError.ioOnClosedChannel)
  }

  /// Whether the client keeps up with what is sent.
  package var isWritable: Bool { isOpen && connection.isWritable }

  /// Ends the response as a whole.
  package func end() {
    if isOpen { connection.end() }
  }

  /// Closes the connection, which tells the client that something is missing.
  package func abort() {
    if isOpen { connection.abort() }
  }
}

/// Learns how a request is answered, on its event loop.
package protocol ResponseObserver: AnyObject {
  /// - Parameter body: nil if it is shared or sent in parts.
  func responding(_ status: HTTPStatus, _ body: UnsafeRawBufferPointer?)
}
