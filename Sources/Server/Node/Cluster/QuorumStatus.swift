import ProconsulRaft

/// Which voters are reachable according to gossip: the first thing an operator needs to know without a leader.
struct QuorumStatus: Sendable, Equatable {
  struct UnreachableVoter: Sendable, Equatable {
    var name: String
    /// Nil if gossip does not know the server.
    var status: ClusterMember.Status?
  }

  var count: Int
  /// See `RaftStatus.isIncomplete`.
  var isIncomplete = false
  var lostEntries: ClosedRange<LogIndex>?
  var votersWithNewIDs: [String] = []
  /// Sorted by name.
  var unreachable: [UnreachableVoter]
  /// The sorted names of the voters that are alive, but belong to another cluster by now, and so do not vote here.
  var inOtherCluster: [String]

  /// - Parameters:
  ///   - ownID: this server, which is always reachable.
  ///   - others: the servers of other clusters.
  ///   - member: looks up a server in gossip.
  init(
    _ configuration: RaftConfiguration, ownID: ServerID, others: [ServerMember] = [],
    member: (ServerID) -> ServerMember?
  ) {
    let voters = configuration.servers.filter { $0.suffrage == .voter }
    count = voters.count
    unreachable = voters.filter { $0.id != ownID }.compactMap { voter in
      let known = member(voter.id)
      return known?.status == .alive ? nil : UnreachableVoter(name: known?.name ?? voter.address, status: known?.status)
    }.sorted { $0.name < $1.name }
    inOtherCluster = voters.filter { $0.id != ownID }.compactMap { member($0.id) }
      .filter { $0.status == .alive && others.contains($0) }.map(\.name).sorted()
  }

  private var reachable: Int { count - unreachable.count - inOtherCluster.count }
  /// The quorum.
  private var needed: Int { count / 2 + 1 }

  /// Describes what is missing and how to fix it.
  var summary: String {
    if let lostEntries {
      return "no server has an intact copy of \(lostEntries.entriesText). \(ServerNode.lostLogRemedy)"
    }
    if !votersWithNewIDs.isEmpty {
      return
        "a server with a new node ID has no vote: \(votersWithNewIDs.joined(separator: "; ")). \(ServerNode.newIDRemedy)"
    }
    if count == 0 {
      if isIncomplete {
        return
          "this server has lost its state, and waits for the others: start all servers. If none has a state, restore a backup"
      }
      return "this server belongs to no cluster yet; check bootstrap_expect and retry_join of all servers"
    }
    let numbers = ["\(reachable) of \(count) voters reachable"] + unreachableNames
    let others = Self.phrase(inOtherCluster, "in another cluster").map { [$0] } ?? []
    return (numbers + others + [advice]).joined(separator: "; ")
  }

  private var advice: String {
    if isIncomplete, reachable < count {
      return """
        this server has lost entries or was recovered, so its vote may count only once all voters are back: start \
        them again or, if they are lost for good, see raft/peers.info in the data directory
        """
    }
    if isIncomplete, inOtherCluster.isEmpty {
      return "they compare their logs after damage. \(ServerNode.repairRemedy)"
    }
    if reachable >= needed {
      return "they are enough to elect one: check that the servers reach each other at their server port (ports.server)"
    }
    // Following raft/peers.info here would create yet another cluster.
    if !inOtherCluster.isEmpty {
      return "\(needed) are needed: `consul operator diagnose` lists the clusters and the next steps"
    }
    return
      "\(needed) are needed: start them again or, if they are lost for good, see raft/peers.info in the data directory"
  }

  /// The unreachable voters by status, such as `n2 and n3 failed`.
  private var unreachableNames: [String] {
    let groups: [(words: String, [ClusterMember.Status?])] = [
      ("failed", [.failed]), ("left", [.leaving, .left]), ("not heard of", [nil, ClusterMember.Status.none]),
    ]
    return groups.compactMap { words, statuses in
      Self.phrase(unreachable.filter { statuses.contains($0.status) }.map(\.name), words)
    }
  }

  /// Nil without names.
  private static func phrase(_ names: [String], _ words: String) -> String? {
    guard let last = names.last else { return nil }
    return (names.count == 1 ? last : "\(names.dropLast().joined(separator: ", ")) and \(last)") + " \(words)"
  }
}

extension RaftConfiguration {
  /// The voters at whose address another server runs now, such as `n2 had the ID …`.
  func votersWithNewIDs(among members: [ServerMember]) -> [String] {
    let alive = members.filter { $0.status == .alive }
    return voters.compactMap { voter in
      guard !alive.contains(where: { $0.id == voter.id }) else { return nil }
      return alive.first { $0.rpcAddress == voter.address }.map { "\($0.name) had the ID \(voter.id)" }
    }
  }
}

extension ServerNode {
  package static let newIDRemedy = """
    Write its former ID to the file node-id in its data directory, and restart it. If that ID still runs elsewhere, follow \
    raft/peers.info in the data directory instead.
    """

  /// What to do while all voters run, and some have an incomplete log.
  package static let repairRemedy = """
    Wait half a minute. If only some servers were given peers.json, stop all and give it to each. Otherwise check that they \
    reach each other at ports.server.
    """

  /// What to do about entries of which no server has a copy.
  package static let lostLogRemedy = """
    To go on with the state from before the loss, follow raft/peers.info in the data directory; all later writes are then \
    undone. To go back to a backup instead, stop all servers, move their data directories away, start \
    them and run `consul snapshot restore FILE`, or in an enrolled datacenter start one with `-init -restore`.
    """
}
