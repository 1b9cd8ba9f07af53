import NIOCore

/// The connections that carry packets through a tunnel, one for each member. Runs on the pool's event loop.
final class OutgoingPackets {
  private enum LinkState {
    case connecting(waiting: [ByteBuffer])
    case open(any Channel)
  }

  /// The names come from other members' messages, so their number is limited.
  private static let linksMax = 4096
  private static let waitingMax = 16
  /// Less than the receiver's, so that no packet is written to a connection that it is closing.
  private static let idleTimeout = TimeAmount.seconds(100)

  let tunnel: any GossipTunnel
  private let loop: any EventLoop
  private var links: [String: LinkState] = [:]
  private var isStopped = false

  init(_ tunnel: any GossipTunnel, on loop: any EventLoop) {
    self.tunnel = tunnel
    self.loop = loop
  }

  /// Like a datagram, the packet may be dropped.
  ///
  /// - Parameter failed: called if a connection was needed and could not be opened.
  func send(_ packet: [UInt8], to node: String, failed: @escaping (any Error) -> Void) {
    var frame = ByteBuffer(integer: UInt32(clamping: packet.count))
    frame.writeBytes(packet)
    switch links[node] {
    case .open(let channel) where channel.isWritable: channel.writeAndFlush(frame, promise: nil)
    case .open: break
    case .connecting(let waiting): links[node] = .connecting(waiting: waiting.suffix(Self.waitingMax - 1) + [frame])
    case nil:
      guard links.count < Self.linksMax, !isStopped else { return }
      links[node] = .connecting(waiting: [frame])
      tunnel.connect(to: node, carrying: .packets, on: loop).assumeIsolated().whenComplete { [self] result in
        do {
          try opened(result.get(), to: node)
        } catch {
          links[node] = nil
          failed(error)
        }
      }
    }
  }

  private func opened(_ channel: any Channel, to node: String) throws {
    guard case .connecting(let waiting) = links[node] else { return channel.close(promise: nil) }
    try channel.pipeline.syncOperations.addHandlers(IdleStateHandler(writeTimeout: Self.idleTimeout), IdleCloser())
    links[node] = .open(channel)
    channel.closeFuture.assumeIsolated().whenComplete { [self] _ in
      if case .open(let known) = links[node], known === channel { links[node] = nil }
    }
    for frame in waiting { channel.write(frame, promise: nil) }
    channel.flush()
  }

  /// Makes the next packet open a new connection. Nothing is ever read from one, so it does not show that it leads nowhere.
  func renew(_ node: String) {
    guard case .open(let channel) = links[node] else { return }
    links[node] = nil
    channel.close(promise: nil)
  }

  func stop() {
    isStopped = true
    for node in links.keys { renew(node) }
    links = [:]
  }
}

private final class IdleCloser: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
