import Logging
import NIOCore

/// Passes packets to the reactor on its event loop.
final class GossipDatagramHandler: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  private let reactor: GossipReactor

  init(_ reactor: GossipReactor) { self.reactor = reactor }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let envelope = unwrapInboundIn(data)
    guard let sender = NodeAddress(envelope.remoteAddress) else { return }
    reactor.received(Array(envelope.data.readableBytesView), from: sender)
  }

  func channelReadComplete(context: ChannelHandlerContext) { reactor.readingEnded() }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // Errors of single packets, such as an unreachable port. Probes detect that.
    reactor.logger.trace("datagram error", metadata: ["error": "\(error)"])
  }
}
