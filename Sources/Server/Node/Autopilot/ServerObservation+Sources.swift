import Model
import ProconsulBaseSubjects
import ProconsulKernel
package import ProconsulOperator
package import ProconsulRaft
import ProconsulStore

extension ServerObservation {
  package init(_ server: RaftServer, _ status: RaftStatus, ownID: ServerID, member: ClusterMember?) {
    self.init(id: server.id, address: server.address)
    isVoter = server.suffrage == .voter
    if server.id == ownID {
      lastContact = .zero
      lastTerm = status.lastLogTerm
      lastIndex = status.lastLogIndex
      isIncomplete = status.isIncomplete
    } else if let peer = status.peers.first(where: { $0.id == server.id }) {
      lastContact = GoDuration(peer.lastContact)
      lastTerm = peer.matchTerm
      lastIndex = peer.matchIndex
      isIncomplete = peer.isIncomplete
    }
    guard let member else { return }
    let tags = ServerMember(member)
    name = member.name
    nodeStatus = member.status.rawValue
    version = tags?.version ?? ""
    isReadReplica = tags?.isReadReplica ?? false
    meta = ["consul-version": version]
  }

  /// Takes the zone and the version from the metadata of the server's node. Without a version there, its release counts.
  mutating func readTags(of member: ClusterMember, _ configuration: AutopilotConfiguration, in state: StateSnapshot) {
    let metadata = state.node(named: member.name)?.value.meta
    zone = metadata?[configuration.redundancyZoneTag] ?? ""
    guard !configuration.upgradeVersionTag.isEmpty else { return }
    let release = ServerMember(member)?.software.own?.description ?? "0.0.0"
    upgradeVersion = metadata?[configuration.upgradeVersionTag] ?? release
  }
}
