import ProconsulDialing
import Basics
import NIOCore
import ProconsulRPCFraming
import ProconsulServer
import Synchronization

/// Opens connections to the server port of other servers, and selects their protocol.
struct ServerDialer: Sendable {
  var timeout: TimeAmount
  /// The source address of connections; nil lets the system choose.
  var localAddress: String?
  /// How connections to an address are secured; nil for plaintext.
  var upgrade: @Sendable (_ address: String) -> RPCClient.Upgrade? = { _ in nil }
  /// Nil unless datacenters are federated through mesh gateways.
  var gateways: GatewayDialer?
  var opened: ConnectionCounter?

  /// A gRPC server starts sending at once, so such a channel reads nothing until the receiver sets `autoRead`.
  ///
  /// - Parameter address: the `rpcAddress` of a server.
  /// - Returns: a channel on `loop`.
  func open(_ named: ServerProtocol, to address: String, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
    let opened: EventLoopFuture<any Channel>
    var first = ByteBuffer()
    if let gateways, let node = ServerMember.name(inGatewayAddress: address) {
      opened = gateways.open(named.applicationProtocolName ?? "", to: node, on: loop)
    } else {
      first.writeInteger(named.rawValue)
      opened = connect(to: address, on: loop).flatMap { channel in
        guard let upgrade = upgrade(address) else { return loop.makeSucceededFuture(channel) }
        return channel.writeAndFlush(ByteBuffer(integer: ServerProtocol.tls.rawValue)).flatMap { upgrade(channel) }
          .map { channel }
      }
    }
    return opened.flatMap { [first] channel in
      self.opened?.value.add(1, ordering: .sequentiallyConsistent)
      return channel.setOption(.autoRead, value: named != .grpc)
        .flatMap { channel.setOption(.allowRemoteHalfClosure, value: named == .snapshot) }
        .flatMap { first.readableBytes == 0 ? loop.makeSucceededVoidFuture() : channel.writeAndFlush(first) }
        .map { channel }
    }
  }

  /// A plain TCP connection to `host:port`.
  func connect(to address: String, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
    guard let (host, port) = HostAndPort.split(address), !host.isEmpty else {
      return loop.makeFailedFuture(ConnectionFailure(.unreachable, "address \(address): missing port in address"))
    }
    let source = localAddress.flatMap { try? SocketAddress(ipAddress: $0, port: 0) }
    return Connector(on: loop, timeout: timeout).from(source).connect(host: host, port: Int(port))
  }
}

extension RPCClient.Settings {
  var dialer: ServerDialer {
    ServerDialer(timeout: dialTimeout, localAddress: localAddress, upgrade: upgrade, gateways: gateways, opened: opened)
  }
}

final class ConnectionCounter: Sendable {
  let value = Atomic(0)
}
