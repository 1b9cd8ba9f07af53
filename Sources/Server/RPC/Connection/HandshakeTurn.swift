import NIOCore
import ProconsulKernel

/// Delays the start of a TLS handshake until its turn on the event loop.
///
/// A handshake takes as long as dozens of calls. Without this queue, calls from connected agents would wait for seconds
/// when thousands of agents connect together. The busier the loop is with calls, the fewer new agents it admits.
final class HandshakeTurn: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  /// The maximum number of bytes to buffer. It exceeds any ClientHello, after which a client must wait for the server.
  private static let heldMax = 128 << 10

  private let turns: TurnQueue
  private let began: () -> Void
  private var held: ByteBuffer?
  /// Whether the client has given up, or sent too much.
  private var isAbandoned = false

  init(_ turns: TurnQueue, began: @escaping () -> Void) {
    self.turns = turns
    self.began = began
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let isFirst = held == nil
    held.setOrWriteImmutableBuffer(unwrapInboundIn(data))
    if held?.readableBytes ?? 0 > Self.heldMax { return abandon(context) }
    if isFirst { turns.run { self.proceed(context) } }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case ChannelEvent.inputClosed = event { abandon(context) } else { context.fireUserInboundEventTriggered(event) }
  }

  func handlerRemoved(context: ChannelHandlerContext) { isAbandoned = true }

  private func abandon(_ context: ChannelHandlerContext) {
    isAbandoned = true
    context.close(promise: nil)
  }

  private func proceed(_ context: ChannelHandlerContext) {
    guard !isAbandoned, context.channel.isActive, let hello = held.take() else { return }
    began()
    context.fireChannelRead(wrapInboundOut(hello))
    context.fireChannelReadComplete()
    if !isAbandoned { context.pipeline.syncOperations.removeHandler(self, promise: nil) }
  }
}
