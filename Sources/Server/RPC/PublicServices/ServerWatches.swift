import Basics
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulRaft
import ProconsulServer
import ProconsulStore

/// `WatchServers`: tells callers which servers they can connect to.
final class ServerWatches: Sendable {
  private typealias Stream = WatchStream<WatchServersResponse>

  let lan = OpenStreams()
  let wan = OpenStreams()
  private let members: MemberTable
  /// Nil on client agents.
  private let server: ServerNode?
  private let tokens: TokenCheck

  init(members: MemberTable, server: ServerNode?, tokens: TokenCheck) {
    self.members = members
    self.server = server
    self.tokens = tokens
  }

  /// The servers that are alive in gossip. A new server counts once it votes, since it has then caught up with the log; a
  /// read replica never votes.
  ///
  /// - Parameter raft: nil on client agents, which do not know it.
  static func ready(_ servers: [ServerMember], in raft: RaftConfiguration?) -> [ServerMember] {
    servers.filter { server in
      guard server.status == .alive else { return false }
      guard let raft else { return true }
      return raft.isVoter(server.id) || (server.isReadReplica && raft.server(server.id) != nil)
    }
  }

  func begin(_ request: WatchServersRequest, _ call: PublicCall) throws(GRPCStatus) -> any GRPCCallHandler {
    let isWAN = request.wantsWANAddresses
    if isWAN, server == nil {
      throw GRPCStatus(.failedPrecondition, "a client agent does not know the servers' WAN addresses; ask a server")
    }
    // Callers take the first server, so each gets another order.
    let stream = try Stream(call, tokens: tokens, in: isWAN ? wan : lan) {
      WatchServersResponse(servers: $0.servers.shuffled())
    }
    if let list = list(isWAN: isWAN) { stream.offer(list) }
    stream.check()
    return stream
  }

  /// Sends the list to the streams that have another one. Calls must not overlap, or an older list could arrive last.
  func update() {
    for (streams, isWAN) in [(lan.all, false), (wan.all, true)] where !streams.isEmpty {
      guard let list = list(isWAN: isWAN) else { continue }
      for case let stream as Stream in streams { stream.offer(list) }
    }
  }

  /// Nil while no server is ready: callers are better off with the addresses that they have.
  private func list(isWAN: Bool) -> WatchServersResponse? {
    let servers = Self.ready(members.servers, in: server?.raft.configuration.servers).map { member in
      let address = (isWAN ? wanAddress(of: member) : nil) ?? HostAndPort(member.rpcAddress)?.host ?? ""
      return WatchServersResponse.Server(id: member.id, address: address, version: member.version)
    }
    return servers.isEmpty ? nil : WatchServersResponse(servers: servers)
  }

  private func wanAddress(of member: ServerMember) -> String? {
    server?.store.current.node(named: member.name)?.value.taggedAddresses["wan"]
  }
}
