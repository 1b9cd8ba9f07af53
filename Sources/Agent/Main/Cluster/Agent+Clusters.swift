import Basics
import Logging
import Model
import ProconsulKernel
import ProconsulRaft
import ProconsulServer
import Synchronization

// Servers with different histories never merge (wire/raft.md, "Cluster IDs"). Only an operator can tell which history to
// keep.

extension Agent {
  /// Keeps a server's cluster in its gossip tags, and reports the servers of other clusters. Call it before gossip starts.
  func followClusters() {
    let isRecovering = enrollment.current?.founding?.backup.isEmpty == false
    server?.raft.observeCluster { [members, pools, nodeID] identity in
      var claim = ClusterClaim(identity)
      claim.isPending = members.ownCluster?.isPending ?? isRecovering
      members.setOwnCluster(claim, nodeID: nodeID)
      pools.announceCluster()
    }
    let reported = Mutex<Finding?>(nil)
    members.observeServers { [unowned members, findings, logger] in
      let finding = Finding(ours: members.servers, others: members.otherServers)
      guard reported.withLock({ exchange(&$0, with: finding) }) != finding else { return }
      findings.set(finding.map { [$0] } ?? [], for: "clusters")
      if let finding { logger.error("\(finding.text) \(finding.remedy)") }
    }
  }

  /// Lets the other agents use this server, which has recovered the datacenter.
  func endRecovery() {
    guard var claim = members.ownCluster, claim.isPending else { return }
    claim.isPending = false
    members.setOwnCluster(claim, nodeID: nodeID)
    pools.announceCluster()
  }
}

extension Finding {
  /// Nil unless another cluster has a live server. The text is the same on all agents that see the same servers.
  init?(ours: [ServerMember], others: [ServerMember]) {
    let rivals = others.filter { $0.status == .alive && !$0.clusterID.isEmpty && $0.cluster?.isPending == false }
    let own = ours.filter { $0.status != .left && !$0.clusterID.isEmpty && $0.cluster?.isPending == false }
    let clusters = Dictionary(grouping: own + rivals, by: \.clusterID).sorted { $0.key < $1.key }
    guard clusters.count > 1 else { return nil }
    let descriptions = clusters.map { id, servers in
      let names = servers.map { $0.status == .failed ? "\($0.name) (failed)" : $0.name }
      let predecessor = servers.compactMap(\.cluster?.predecessor).first { !$0.isEmpty }
      let origin =
        predecessor.map { "recovered from \($0) with peers.json" }
        ?? "created at \(Timestamp(unixSeconds: HistoryIdentity.creationTime(of: id) ?? 0))"
      return "cluster \(id), \(origin), has \(AgentReleases.abridged(names).joined(separator: ", "))"
    }
    self.init(
      "clusters", .critical,
      "The servers belong to \(clusters.count) clusters with different histories, which never merge: "
        + descriptions.joined(separator: "; ") + ".",
      remedy:
        """
        Unless the servers of one cluster have just been stopped, decide which cluster to keep. If you need another's data, \
        save a snapshot there; without a leader, first use peers.json on its server with the highest last_log_index in \
        `consul info`. Then run `consul leave` on its servers, or `consul force-leave` for failed ones. To use such a \
        server again, empty its data directory, and start it without -bootstrap and -init, and with a new join token if \
        it was enrolled.
        """)
  }
}
