package import NIOCore

/// Connections to the members that cannot be reached at their addresses: the servers of datacenters that are federated through
/// mesh gateways.
package protocol GossipTunnel: Sendable {
  func isNeeded(for node: String) -> Bool

  /// Connects to a member. The channel runs on `loop`, and a failure is described for users.
  func connect(to node: String, carrying traffic: TunnelTraffic, on loop: any EventLoop) -> EventLoopFuture<any Channel>
}

/// What a connection of a tunnel carries.
package enum TunnelTraffic: Sendable {
  /// Any number of packets, each after its length, in one direction.
  case packets
  /// What one TCP connection to the gossip port would.
  case stream
}

extension GossipPool {
  /// The handlers for a connection that another member has opened through a tunnel, on any event loop.
  package func handlers(for traffic: TunnelTraffic, on channel: any Channel) -> [any ChannelHandler] {
    switch traffic {
    case .stream: [GossipStreamHandler(on: loop) { [reactor] in reactor.value?.serve(channel) }]
    case .packets:
      [
        IdleStateHandler(readTimeout: IncomingPackets.idleTimeout), ByteToMessageHandler(PacketFrameDecoder()),
        IncomingPackets { [loop, reactor] packet, sender in
          loop.submit {
            reactor.value?.received(Array(packet.readableBytesView), from: sender)
            reactor.value?.readingEnded()
          }
        },
      ]
    }
  }
}
