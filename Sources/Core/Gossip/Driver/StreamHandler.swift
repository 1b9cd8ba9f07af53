import NIOCore

/// Passes the events of a connection to its stream. The connection may run on another event loop than the pool.
final class GossipStreamHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let stream: NIOLoopBoundBox<GossipStream?>

  /// - Parameter make: runs on `loop`, before any event.
  init(on loop: any EventLoop, _ make: @escaping @Sendable () -> GossipStream?) {
    stream = .makeEmptyBox(valueType: GossipStream.self, eventLoop: loop)
    run { [stream] in stream.value = make() }
  }

  private func run(_ body: @escaping @Sendable () -> Void) {
    if stream.eventLoop.inEventLoop { body() } else { stream.eventLoop.execute(body) }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    run { [stream, bytes = unwrapInboundIn(data)] in stream.value?.received(bytes) }
  }

  func channelReadComplete(context: ChannelHandlerContext) { run { [stream] in stream.value?.readingEnded() } }

  func channelInactive(context: ChannelHandlerContext) { run { [stream] in stream.value.take()?.closed() } }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    run { [stream] in stream.value?.abort(.connection("\(error)")) }
  }
}
