import ConsulClient
import Model

/// `consul operator raft …`: the Raft configuration.
enum RaftCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator raft <subcommand> [options]",
    about: "Shows and changes the Raft configuration.",
    entries: [
      .command("list-peers", "Lists the Raft peers") { listPeers },
      .command("remove-peer", "Removes a Raft peer") { removePeer },
      .command("transfer-leader", "Transfers leadership to another server") { transferLeader },
    ])

  static var listPeers: Command {
    Command(
      usage: "Usage: consul operator raft list-peers [options]",
      about: "Lists the Raft peers, with the number of commits by which each trails the leader.",
      clientFlags: ClientFlags.query
    ) { invocation in
      let failure = "Error getting peers: Failed to retrieve raft configuration"
      let servers = try await invocation.withClient(failure) {
        try await $0.operator.raftServers(invocation.queryOptions)
      } unless: { error in
        FailureKind(error) == .noLeader
          ? CommandFailure("\(failure): \(describe(error))\n\(staleHint)").caused(by: error) : nil
      }
      invocation.console.out(table(of: servers))
      return 0
    }
  }

  private static let staleHint =
    "With -stale, any server answers from its own state, even without a leader."

  /// Unknown values are shown as "-": only the leader knows the log indexes of the other servers.
  static func table(of servers: [OperatorEndpoint.RaftServer]) -> String {
    let head = ["Node", "ID", "Address", "State", "Voter", "RaftProtocol", "Commit Index", "Trails Leader By"]
    let leader = servers.first { $0.isLeader }
    let rows = servers.map { server in
      [
        server.node, server.id, server.address, server.isLeader ? "leader" : "follower", String(server.isVoter),
        server.protocolVersion.isEmpty ? "<=1" : server.protocolVersion,
        server.lastIndex == 0 ? "-" : String(server.lastIndex),
        trail(server, leader),
      ]
    }
    return Columns.render([head] + rows)
  }

  private static func trail(
    _ server: OperatorEndpoint.RaftServer, _ leader: OperatorEndpoint.RaftServer?
  ) -> String {
    guard !server.isLeader, server.lastIndex > 0, let leader, leader.lastIndex > 0 else { return "-" }
    let count = leader.lastIndex > server.lastIndex ? leader.lastIndex - server.lastIndex : 0
    return "\(count) \(count == 1 ? "commit" : "commits")"
  }

  private static let removedID = Flag.string("id", "Id of the server to remove.")
  private static let removedAddress = Flag.string("address", "Address of the server to remove, as host:port.")

  static var removePeer: Command {
    Command(
      usage: "Usage: consul operator raft remove-peer [options]",
      about: """
        Removes a server from the Raft configuration, by id or address. Use it only for dead servers that are still
        listed. Otherwise use "consul leave" on the server, or "consul force-leave".
        """,
      clientFlags: ClientFlags.query,
      flags: [removedID.any, removedAddress.any]
    ) { invocation in
      let id = invocation[removedID]
      let address = invocation[removedAddress]
      let failure = "Error removing peer"
      if id.isEmpty, address.isEmpty {
        throw CommandFailure("\(failure): name the server with -id or -address")
      }
      if !id.isEmpty, !address.isEmpty { throw CommandFailure("\(failure): -id and -address conflict: pass only one") }
      try await invocation.withClient(failure) { try await $0.operator.removePeer(id: id, address: address) }
      invocation.console.out(
        address.isEmpty ? "Removed peer with id \"\(id)\"" : "Removed peer with address \"\(address)\"")
      return 0
    }
  }

  private static let targetID = Flag.string(
    "id", "Id of the new leader; by default the most up-to-date server.")

  static var transferLeader: Command {
    Command(
      usage: "Usage: consul operator raft transfer-leader [options]",
      about: "Transfers leadership to another server, for example before shutting down the leader.",
      clientFlags: ClientFlags.query,
      flags: [targetID.any]
    ) { invocation in
      let done = try await invocation.withClient("Error transferring leadership") {
        try await $0.operator.transferLeadership(to: invocation[targetID])
      }
      guard done else { throw CommandFailure("Error transferring leadership") }
      invocation.console.out("Success")
      return 0
    }
  }
}
