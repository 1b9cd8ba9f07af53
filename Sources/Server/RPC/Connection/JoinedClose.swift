import NIOCore

extension Channel {
  /// Sends a short request, and closes the output in the same TCP segment. Must be called on the channel's event loop.
  ///
  /// With TLS, closing the output sends a record. A server that stops reading after the request would never read that
  /// record if it came later, and closing a socket with unread input discards the part of the response that the kernel has
  /// not sent yet (RFC 1122, 4.2.2.13).
  func sendAndCloseOutput(_ request: ByteBuffer) throws {
    let joiner = FlushJoiner()
    try pipeline.syncOperations.addHandler(joiner, position: .first)
    writeAndFlush(request, promise: nil)
    close(mode: .output, promise: nil)
    pipeline.syncOperations.removeHandler(joiner, promise: nil)
  }
}

/// Holds back flushes until the channel is closed or this handler is removed.
private final class FlushJoiner: ChannelOutboundHandler, RemovableChannelHandler {
  typealias OutboundIn = NIOAny

  func flush(context: ChannelHandlerContext) {}

  func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    context.flush()
    context.close(mode: mode, promise: promise)
  }

  func removeHandler(context: ChannelHandlerContext, removalToken: ChannelHandlerContext.RemovalToken) {
    context.flush()
    context.leavePipeline(removalToken: removalToken)
  }
}
