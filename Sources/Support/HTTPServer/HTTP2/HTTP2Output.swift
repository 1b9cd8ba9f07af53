import NIOCore

/// Coalesces the small writes of `NIOHTTP2Handler`. Each response has three, and TLS would put each into its own
/// record. All responses of one event loop turn are sent together, such as those caused by one read from a server.
final class HTTP2Output: ChannelOutboundHandler {
  typealias OutboundIn = IOData
  typealias OutboundOut = ByteBuffer

  /// The maximum payload of a TLS record (RFC 8446 section 5.1).
  private static let recordSize = 16 << 10

  /// If set, the next write is a HEADERS frame, and these fields are appended to it.
  var nextFields: ResponseFields?

  private var isFlushScheduled = false
  private var joined = ByteBuffer()
  private var promises: [EventLoopPromise<Void>] = []

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard case .byteBuffer(let bytes) = unwrapOutboundIn(data) else {
      promise?.fail(ChannelError.operationUnsupported)
      return
    }
    if bytes.readableBytes >= Self.recordSize / 2 {
      pass(context)
      return context.write(wrapOutboundOut(bytes), promise: promise)
    }
    if joined.capacity == 0 { joined = context.channel.allocator.buffer(capacity: 2048) }
    if let fields = nextFields.take() {
      fields.write(extending: bytes, to: &joined)
    } else {
      joined.writeImmutableBuffer(bytes)
    }
    if let promise { promises.append(promise) }
    if joined.readableBytes >= Self.recordSize / 2 { pass(context) }
  }

  func flush(context: ChannelHandlerContext) {
    if isFlushScheduled { return }
    isFlushScheduled = true
    context.eventLoop.assumeIsolated().execute { [self] in flushIfScheduled(context) }
  }

  private func flushIfScheduled(_ context: ChannelHandlerContext) {
    guard exchange(&isFlushScheduled, with: false) else { return }
    pass(context)
    context.flush()
  }

  func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    flushIfScheduled(context)
    pass(context)
    context.close(mode: mode, promise: promise)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    isFlushScheduled = false
    for promise in exchange(&promises, with: []) { promise.fail(ChannelError.ioOnClosedChannel) }
  }

  private func pass(_ context: ChannelHandlerContext) {
    guard joined.readableBytes > 0 || !promises.isEmpty else { return }
    let bytes = exchange(&joined, with: ByteBuffer())
    let waiting = exchange(&promises, with: [])
    guard waiting.count > 1 else { return context.write(wrapOutboundOut(bytes), promise: waiting.first) }
    context.write(wrapOutboundOut(bytes)).whenComplete { result in
      for promise in waiting { promise.completeWith(result) }
    }
  }
}
