import ProconsulRaft

/// Which voters are reachable according to gossip: the first thing an operator needs to know without a leader.
struct QuorumStatus: Sendable, Equatable {
  struct UnreachableVoter: Sendable, Equatable {
    var name: String
    /// Nil if gossip does not know the server.
    var status: ClusterMember.Status?
  }

  var count: Int
  /// Whether this server has lost entries that it had acknowledged.
  var hasLostLog = false
  /// Sorted by name.
  var unreachable: [UnreachableVoter]

  /// - Parameters:
  ///   - ownID: this server, which is always reachable.
  ///   - member: looks up a server in gossip.
  init(_ configuration: RaftConfiguration, ownID: ServerID, member: (ServerID) -> ServerMember?) {
    let voters = configuration.servers.filter { $0.suffrage == .voter }
    count = voters.count
    unreachable = voters.filter { $0.id != ownID }.compactMap { voter in
      let known = member(voter.id)
      return known?.status == .alive ? nil : UnreachableVoter(name: known?.name ?? voter.address, status: known?.status)
    }.sorted { $0.name < $1.name }
  }

  private var reachable: Int { count - unreachable.count }
  /// The quorum.
  private var needed: Int { count / 2 + 1 }

  /// Describes what is missing and how to fix it.
  var summary: String {
    if hasLostLog { return "this server has lost its Raft log and does not vote. \(ServerNode.lostLogRemedy)" }
    if count == 0 {
      return "this server belongs to no cluster yet; check bootstrap_expect and retry_join of all servers"
    }
    let numbers = ["\(reachable) of \(count) voters reachable"] + unreachableNames
    let advice =
      reachable >= needed
      ? "they are enough to elect one: check that the servers reach each other at their server port (ports.server)"
      : "\(needed) are needed: start them again or, if they are lost for good, see raft/peers.info in the data directory"
    return (numbers + [advice]).joined(separator: "; ")
  }

  /// The unreachable voters by status, such as `n2 and n3 failed`.
  private var unreachableNames: [String] {
    let groups: [(words: String, [ClusterMember.Status?])] = [
      ("failed", [.failed]), ("left", [.leaving, .left]), ("not heard of", [nil, ClusterMember.Status.none]),
    ]
    return groups.compactMap { words, statuses in
      let names = unreachable.filter { statuses.contains($0.status) }.map(\.name)
      guard let last = names.last else { return nil }
      return (names.count == 1 ? last : "\(names.dropLast().joined(separator: ", ")) and \(last)") + " \(words)"
    }
  }
}

extension ServerNode {
  package static let lostLogRemedy = """
    A leader will replicate the log if the other servers can elect one. If there are none, stop the agent, move the directory \
    raft out of the data directory, start the agent and run `consul snapshot restore FILE`; or follow raft/peers.info to continue \
    from the last snapshot in raft/snapshots, without the writes since then.
    """
}
