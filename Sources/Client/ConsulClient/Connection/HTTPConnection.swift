package import Basics
package import NIOCore
package import NIOHTTP1

extension ConnectionFailure {
  package static let timedOut = ConnectionFailure(.timedOut, "request timed out")
  package static let tooLarge = ConnectionFailure(.other, "the response is too large")
  package static let shutDown = ConnectionFailure(.other, "the client is shut down")
}

/// One HTTP/1.1 connection, which carries one request at a time.
package final class HTTPConnection: ChannelInboundHandler, Sendable {
  package typealias InboundIn = HTTPClientResponsePart

  private struct PendingRequest {
    let head: EventLoopPromise<HTTPResponseHead>
    let body: BodyStream.Continuation
    var isSent = false
    /// Whether both sides mean to use the connection again.
    var keepsAlive: Bool
  }

  /// Shorter than the idle timeouts of common load balancers.
  private static let idleTime = TimeAmount.seconds(30)

  /// The state that only the event loop may access.
  private final class Confined {
    var request: PendingRequest?
    var requestCount = 0
    /// Times out a slow request or an idle connection.
    var timer: Scheduled<Void>?
    var failure: (any Error)?
  }

  let channel: any Channel
  private let becameIdle: @Sendable (HTTPConnection) -> Void
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  init(_ channel: any Channel, becameIdle: @escaping @Sendable (HTTPConnection) -> Void) {
    self.channel = channel
    self.becameIdle = becameIdle
    box = .makeBoxSendingValue(Confined(), eventLoop: channel.eventLoop)
  }

  /// Cancelling the task, or dropping the body before its end, closes the connection.
  ///
  /// - Parameter timeout: until the head of the response.
  package func send(_ request: HTTPRequestHead, _ bytes: [UInt8], timeout: TimeAmount?) async throws -> (
    HTTPResponseHead, BodyStream
  ) {
    let loop = channel.eventLoop
    let (body, continuation) = BodyStream.makeStream()
    let head = loop.makePromise(of: HTTPResponseHead.self)
    let number = try await loop.submit {
      self.begin(
        PendingRequest(head: head, body: continuation, keepsAlive: request.isKeepAlive), request, bytes, timeout)
    }
    .get()
    let abandon: @Sendable () -> Void = { [self] in
      loop.execute { [self] in if confined.requestCount == number, confined.request != nil { fail(CancellationError()) }
      }
    }
    continuation.onTermination = { if case .cancelled = $0 { abandon() } }
    return (
      try await withTaskCancellationHandler(operation: { try await head.futureResult.get() }, onCancel: abandon), body
    )
  }

  /// - Returns: the number of the request.
  private func begin(_ new: PendingRequest, _ request: HTTPRequestHead, _ bytes: [UInt8], _ timeout: TimeAmount?) -> Int
  {
    confined.request = new
    confined.requestCount += 1
    if let failure = confined.failure {
      fail(failure)
      return confined.requestCount
    }
    close(after: timeout)
    channel.write(HTTPClientRequestPart.head(request), promise: nil)
    if !bytes.isEmpty { channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: bytes))), promise: nil) }
    channel.writeAndFlush(HTTPClientRequestPart.end(nil)).whenSuccess { self.confined.request?.isSent = true }
    return confined.requestCount
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard let current = confined.request else { return fail(ConnectionFailure.closed) }
    switch unwrapInboundIn(data) {
    case .head(let head):
      close(after: nil)
      confined.request?.keepsAlive = current.keepsAlive && head.isKeepAlive
      current.head.succeed(head)
    case .body(let bytes): current.body.yield(Array(bytes.readableBytesView))
    case .end:
      confined.request = nil
      if current.keepsAlive, current.isSent {
        close(after: Self.idleTime)
        becameIdle(self)
      } else {
        fail(ConnectionFailure.closed)
      }
      current.body.finish()
    }
  }

  package func handlerAdded(context: ChannelHandlerContext) { close(after: Self.idleTime) }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // The close may be the end of a body without a length. The parser reports any other response that it cuts short.
    if !ConnectionSecurity.isAbruptClose(error) { fail(error) }
  }

  package func handlerRemoved(context: ChannelHandlerContext) { fail(ConnectionFailure.closed) }

  private func close(after time: TimeAmount?) {
    confined.timer?.cancel()
    confined.timer = time.map { channel.eventLoop.scheduleTask(in: $0) { self.fail(ConnectionFailure.timedOut) } }
  }

  private func fail(_ error: any Error) {
    let first = confined.failure ?? error
    let current = confined.request
    confined.failure = first
    confined.request = nil
    close(after: nil)
    current?.head.fail(first)
    current?.body.finish(throwing: first)
    channel.close(promise: nil)
  }
}
