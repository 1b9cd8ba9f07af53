import NIOCore

/// Answers the queries of a TCP connection, which may be pipelined (RFC 7766). Late responses may arrive out of order.
final class StreamHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// Maximum number of waiting queries per connection; beyond that, reading pauses.
  private static let waitingMax = 100

  private let engine: QueryEngine
  private var waiting = 0
  private var hasWritten = false
  /// Whether the client has closed its direction. It still gets the responses to its queries.
  private var isInputClosed = false

  init(_ engine: QueryEngine) {
    self.engine = engine
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let message = unwrapInboundIn(data)
    let outcome = message.withUnsafeReadableBytes { bytes in
      engine.handle(bytes, over: .stream, from: context.remoteAddress?.dnsAddress) { delivery(context) }
    }
    switch outcome {
    case .ready:
      context.write(wrapOutboundOut(Self.frame(engine.answer, context.channel.allocator)), promise: nil)
      hasWritten = true
    case .none:
      break
    case .later:
      waiting += 1
      if waiting == Self.waitingMax { setReading(false, context.channel) }
    }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    if hasWritten {
      hasWritten = false
      context.flush()
    }
    context.fireChannelReadComplete()
  }

  private func delivery(_ context: ChannelHandlerContext) -> QueryEngine.Delivery {
    let channel = context.channel
    return { bytes in
      channel.writeAndFlush(Self.frame(bytes, channel.allocator), promise: nil)
      self.waiting -= 1
      if self.waiting == Self.waitingMax - 1 { self.setReading(true, channel) }
      self.closeIfDone(channel)
    }
  }

  private func closeIfDone(_ channel: any Channel) {
    guard isInputClosed, waiting == 0 else { return }
    // Closing at once would drop the responses that the socket has not taken yet.
    channel.writeAndFlush(ByteBuffer()).whenComplete { _ in channel.close(promise: nil) }
  }

  private func setReading(_ reads: Bool, _ channel: any Channel) {
    channel.setOption(.autoRead, value: reads).whenFailure { _ in channel.close(promise: nil) }
    if reads { channel.read() }
  }

  private static func frame(_ message: UnsafeRawBufferPointer, _ allocator: ByteBufferAllocator) -> ByteBuffer {
    var buffer = allocator.buffer(capacity: message.count + 2)
    buffer.writeInteger(UInt16(truncatingIfNeeded: message.count))
    buffer.writeBytes(message)
    return buffer
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is IdleStateHandler.IdleStateEvent, waiting == 0 {
      context.close(promise: nil)
    } else if case ChannelEvent.inputClosed = event {
      isInputClosed = true
      closeIfDone(context.channel)
    } else {
      context.fireUserInboundEventTriggered(event)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}
