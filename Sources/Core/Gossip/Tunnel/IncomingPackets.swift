import NIOCore

/// Splits a connection into packets. Each follows its length: four bytes, big-endian.
struct PacketFrameDecoder: ByteToMessageDecoder {
  typealias InboundOut = ByteBuffer

  /// As for a datagram, which is what the sender would use without the tunnel.
  static let packetBytesMax = 65536

  mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
    guard let length = buffer.getInteger(at: buffer.readerIndex, as: UInt32.self) else { return .needMoreData }
    guard length <= Self.packetBytesMax else {
      throw GossipError.tooLarge(part: "packet", limit: Self.packetBytesMax)
    }
    guard let packet = buffer.readLengthPrefixedSlice(as: UInt32.self) else { return .needMoreData }
    context.fireChannelRead(wrapInboundOut(packet))
    return .continue
  }
}

/// Passes the packets of one connection to the pool. They are dropped while the pool is behind, as datagrams would be.
final class IncomingPackets: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  /// Completes when the pool has handled the packet.
  typealias Delivery = @Sendable (ByteBuffer, _ sender: NodeAddress) -> EventLoopFuture<Void>

  static let idleTimeout = TimeAmount.minutes(2)
  private static let pendingMax = 256

  private let deliver: Delivery
  private var pending = 0

  init(_ deliver: @escaping Delivery) { self.deliver = deliver }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard pending < Self.pendingMax, let sender = NodeAddress(context.remoteAddress) else { return }
    pending += 1
    deliver(unwrapInboundIn(data), sender).hop(to: context.eventLoop).assumeIsolated().whenComplete { [self] _ in
      pending -= 1
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
