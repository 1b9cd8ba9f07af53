import NIOCore
import NIOEmbedded

/// One end of an in-memory socket pair, with half-closes and back-pressure. It is the last outbound handler of its channel.
final class FakeSocket: ChannelOutboundHandler {
  typealias OutboundIn = ByteBuffer

  /// A channel is unwritable while its peer has more unread bytes than this.
  private static let bufferSize = 64 << 10

  let channel: EmbeddedChannel
  private var peer: FakeSocket?
  /// Nil marks the end of the input.
  private var inbox = CircularBuffer<ByteBuffer?>()
  private var unreadBytes = 0
  private var wantsInput = true
  private var isOutputClosed = false

  private init(on loop: EmbeddedEventLoop) throws {
    channel = EmbeddedChannel(loop: loop)
    channel.connect(to: try SocketAddress(ipAddress: "192.0.2.7", port: 40000), promise: nil)
    try channel.pipeline.syncOperations.addHandler(self)
  }

  static func pair(on loop: EmbeddedEventLoop) throws -> (EmbeddedChannel, EmbeddedChannel) {
    let one = try FakeSocket(on: loop)
    let other = try FakeSocket(on: loop)
    one.peer = other
    other.peer = one
    return (one.channel, other.channel)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    if !isOutputClosed { peer?.enqueue(Self.unwrapOutboundIn(data)) }
    promise?.succeed()
  }

  func read(context: ChannelHandlerContext) {
    wantsInput = true
    scheduleDelivery()
  }

  func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    if !isOutputClosed { peer?.enqueue(nil) }
    isOutputClosed = true
    if mode == .output {
      promise?.succeed()
    } else {
      context.close(promise: promise)
    }
  }

  private func enqueue(_ bytes: ByteBuffer?) {
    inbox.append(bytes)
    unreadBytes += bytes?.readableBytes ?? 0
    scheduleDelivery()
  }

  private func scheduleDelivery() { channel.eventLoop.assumeIsolated().execute { self.deliver() } }

  private func deliver() {
    defer { peer?.setWritable(unreadBytes <= Self.bufferSize) }
    guard channel.isActive, wantsInput, let next = inbox.popFirst() else { return }
    guard let bytes = next else {
      channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
      return
    }
    wantsInput = false
    unreadBytes -= bytes.readableBytes
    channel.pipeline.fireChannelRead(bytes)
    channel.pipeline.fireChannelReadComplete()
    // As NIO's autoRead does.
    channel.read()
  }

  private func setWritable(_ isWritable: Bool) {
    guard channel.isActive, channel.isWritable != isWritable else { return }
    channel.isWritable = isWritable
    channel.pipeline.fireChannelWritabilityChanged()
  }
}
