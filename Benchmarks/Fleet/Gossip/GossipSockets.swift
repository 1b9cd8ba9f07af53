import Glibc
import Model
import NIOCore
import NIOPosix
import ProconsulGossip

/// One UDP socket and one listening TCP socket for the addresses of all agents. Sockets of their own would double the number
/// of file descriptors. Both are tied to the loopback interface.
struct GossipSockets {
  let port: UInt16
  private let datagrams: Int32
  private let listener: Int32

  /// Lets the system choose the port.
  init() throws {
    listener = try Self.socket(SOCK_STREAM, port: 0)
    var address = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    try withUnsafeMutableBytes(of: &address) { [listener] in
      try Self.check(getsockname(listener, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), &length))
    }
    port = UInt16(bigEndian: address.sin_port)
    datagrams = try Self.socket(SOCK_DGRAM, port: port)
  }

  private static func socket(_ type: __socket_type, port: UInt16) throws -> Int32 {
    let descriptor = Glibc.socket(AF_INET, Int32(type.rawValue), 0)
    try check(descriptor)
    try check(setsockopt(descriptor, SOL_SOCKET, SO_BINDTODEVICE, "lo", 3))
    try SocketAddress(ipAddress: "0.0.0.0", port: Int(port)).withSockAddr {
      try check(bind(descriptor, $0, socklen_t($1)))
    }
    return descriptor
  }

  private static func check(_ result: Int32) throws {
    if result < 0 { throw IOError(errnoCode: errno, reason: "cannot open the gossip port") }
  }

  /// Begins to receive.
  ///
  /// - Parameters:
  ///   - packet: gets the bytes, the receiver and the sender.
  func open(
    on loop: any EventLoop, packet: @escaping @Sendable ([UInt8], IPAddress, NodeAddress) -> Void,
    connection: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<Void> {
    let receiving = DatagramBootstrap(group: loop)
      .channelOption(.receivePacketInfo, value: true)
      .channelOption(.socketOption(.so_rcvbuf), value: 2 << 20)
      .channelInitializer { $0.pipeline.addHandler(PacketHandler(packet)) }
      .withBoundSocket(datagrams)
    let accepting = ServerBootstrap(group: loop)
      .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try connection(channel) } }
      .withBoundSocket(listener)
    return receiving.and(accepting).map { _ in }
  }

  /// Sends a packet from an agent's own address, which NIO has no way to name. It may get lost, like any other.
  func send(_ packet: [UInt8], from source: IPAddress, to destination: NodeAddress) {
    let size = MemoryLayout<(cmsghdr, in_pktinfo)>.size
    var control = (header: cmsghdr(), information: in_pktinfo())
    control.header.cmsg_len = size
    control.header.cmsg_level = Int32(IPPROTO_IP)
    control.header.cmsg_type = IP_PKTINFO
    withUnsafeMutableBytes(of: &control.information.ipi_spec_dst) { $0.copyBytes(from: source.bytes) }
    var packet = packet
    destination.socketAddress()?.withSockAddr { address, length in
      packet.withUnsafeMutableBytes { packet in
        var vector = iovec(iov_base: packet.baseAddress, iov_len: packet.count)
        withUnsafeMutablePointer(to: &vector) { vector in
          withUnsafeMutablePointer(to: &control) { control in
            var message = msghdr(
              msg_name: UnsafeMutableRawPointer(mutating: address), msg_namelen: socklen_t(length), msg_iov: vector,
              msg_iovlen: 1, msg_control: control, msg_controllen: size, msg_flags: 0)
            _ = sendmsg(datagrams, &message, 0)
          }
        }
      }
    }
  }
}

private final class PacketHandler: ChannelInboundHandler, Sendable {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  private let received: @Sendable ([UInt8], IPAddress, NodeAddress) -> Void

  init(_ received: @escaping @Sendable ([UInt8], IPAddress, NodeAddress) -> Void) { self.received = received }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let envelope = unwrapInboundIn(data)
    guard let receiver = NodeAddress(envelope.metadata?.packetInfo?.destinationAddress),
      let sender = NodeAddress(envelope.remoteAddress)
    else { return }
    received(Array(envelope.data.readableBytesView), receiver.ip, sender)
  }
}
