import Model
package import ProconsulOperator
import ProconsulRaft

extension ServerStats {
  /// Only what explains a missing leader. It says little more than the methods of `Status`, which need no token.
  package init(raftOf server: ServerNode) {
    self.init()
    let status = server.raft.currentStatus
    // The configuration has the old address of a server that has moved.
    func address(of peer: RaftServer) -> String { server.members.server(id: peer.id)?.rpcAddress ?? peer.address }
    leader = status.leader.map(address) ?? ""
    voters = status.latestConfiguration.voters.map(address)
    votersWithNewIDs = status.latestConfiguration.votersWithNewIDs(among: server.members.servers)
    lastIndex = status.lastLogIndex
    isIncomplete = status.isIncomplete
    lostEntries = status.lostEntries?.entriesText ?? ""
    lastContact = status.lastContact.map { GoDuration($0).inSeconds } ?? 0
    hasNeverCaughtUp = status.lastContact == nil
  }
}
