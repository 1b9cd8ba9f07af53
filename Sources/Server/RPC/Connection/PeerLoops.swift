import ProconsulDialing
import Basics
package import NIOCore
package import ProconsulServer
import ProconsulSystem

/// Event loops for the connections from the other servers of the datacenter. On the loops of the client agents, Raft's heartbeats
/// would wait behind the handshakes and calls of thousands that start at once, and the followers would depose the leader.
package struct PeerLoops: Sendable {
  private let group: any EventLoopGroup
  private let members: MemberTable

  package init(_ group: any EventLoopGroup, members: MemberTable) {
    self.group = group
    self.members = members
  }

  /// Moves a connection that was just accepted to these loops, if it comes from the address of a server.
  ///
  /// - Parameter prepare: receives the new channel, on its loop.
  /// - Returns: whether it was moved. The caller must then close `channel`, which leaves the connection open.
  func adopt(_ channel: any Channel, _ prepare: @escaping @Sendable (any Channel) throws -> Void) -> Bool {
    guard let host = channel.remoteAddress?.ipAddress, members.hasServer(at: host) else { return false }
    // NIO chooses a channel's loop before it knows the address, and for good. So another channel takes over the socket.
    let copy = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
      Socket(descriptor: $0).duplicate()?.descriptor ?? -1
    }
    guard let copy, copy >= 0 else { return false }
    _ = Connector(on: group.next(), timeout: .zero, prepare: prepare).adopt(copy)
    return true
  }
}

extension MemberTable {
  /// Whether a server of this datacenter has this IP address.
  func hasServer(at host: String) -> Bool {
    guard let host = IPAddress(host) else { return false }
    return servers.contains { HostAndPort.split($0.rpcAddress).flatMap { IPAddress($0.host) } == host }
  }
}
