import Model
import NIOCore
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulOperator
import ProconsulRaft
import ProconsulServer
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulSubjects

extension RPCMethodTable {
  /// Registers the queries and writes of all subjects, and the methods that need more of a server than its state.
  mutating func registerAll() {
    for subject in Subjects.all {
      for query in subject.queries where !query.usesGRPC { read(query) }
      for request in subject.writes where !request.usesGRPC { write(request) }
    }
    registerStatus()
    registerSessionApply()
    registerExecution()
    registerAccessControl()
    registerOperator()
    registerAutoConfiguration()
    registerGossip()
  }

  private mutating func registerStatus() {
    thisServer("Status.Ping") { (_, _: RPCEmpty) in RPCEmpty() }
    anyServer("Status.Leader") { (_: DCSpecificRequest, call) in call.done(call.server.leaderAddress) }
    anyServer("Status.Peers") { (_: DCSpecificRequest, call) in call.done(RPCList(call.server.peerAddresses)) }
    thisServer("Status.RaftStats") { (server, _: RPCEmpty) in server.raftStats }
    thisServer("Catalog.ListDatacenters") { [backend] (_, _: DatacentersRequest) in RPCList(backend.datacenters) }
  }

  private mutating func registerSessionApply() {
    write("Session.Apply") { (request: SessionRequest, call) in
      switch request.op {
      case "create" where !request.session.id.isEmpty: call.fail(.invalid("ID must be empty when creating a session"))
      case "create": call.perform { SessionCreate(request: request) }
      case "destroy": call.perform { SessionDestroy(request: request) }
      default: call.fail(.invalid("Invalid session operation \"\(request.op)\""))
      }
    }
  }

  private mutating func registerAccessControl() {
    leader("ACL.ReplicationStatus", nil) { (server, _: DCSpecificRequest) in server.replicationStatus }
    // The permissions of the request's token in this datacenter.
    anyServer("ACL.Authorize") { (request: RemoteACLAuthorizationRequest, call) in
      call.complete(
        Result { () throws(ServerError) in
          RPCList(try request.decisions(call.server.requestAccess(request.options.token, in: .default)))
        })
    }
  }

  private mutating func registerOperator() {
    leader("Operator.RaftGetConfiguration") { (server, _: DCSpecificRequest) in server.raftConfigurationResponse }
    thisServer(StateHashes.method) { (server, _: DCSpecificRequest) in server.comparedState.hashes }
    leader("Operator.ServerHealth") { (server, _: DCSpecificRequest) in server.autopilotHealth }
    for name in ["Operator.RaftRemovePeerByAddress", "Operator.RaftRemovePeerByID"] {
      write(name) { (request: RaftRemovePeerRequest, call) throws(ServerError) in
        try call.require(.operatorWrite)
        call.server.removePeer(id: request.id, address: request.address) { result in
          call.loop.execute { call.done(result) }
        }
      }
    }
  }
}

extension ServerNode {
  /// The state of this server's log.
  var raftStats: RaftStats {
    let status = raft.currentStatus
    var stats = RaftStats()
    stats.lastTerm = status.lastLogTerm
    stats.lastIndex = status.lastLogIndex
    stats.lastContact =
      status.state == .leader ? "0" : status.lastContact.map { GoDuration($0).description } ?? "never"
    // Client agents then move to another server.
    if comparedState.isSuspended { stats.lastContact = "never" }
    let identity = store.current.clusterIdentity
    // A server that is still replaying its log does not know the cluster's ID yet.
    stats.clusterID = answersStaleReads ? identity.id : ClusterIdentity.unread
    // A development server has no data directory, and is meant to start empty.
    stats.isClusterAccepted = identity.isAccepted || settings.attachment == nil
    return stats
  }

  /// The Raft configuration with the last known index of each server. Only the leader knows those of the others.
  var raftConfigurationResponse: RaftConfigurationResponse {
    let status = raft.currentStatus
    var response = RaftConfigurationResponse()
    response.servers = status.latestConfiguration.servers.map { server in
      let seen = ServerObservation(server, status, ownID: raftID, member: members.member(ofNode: server.id))
      var entry = RaftPeer()
      entry.id = server.id
      entry.node = seen.name.isEmpty ? "(unknown)" : seen.name
      entry.address = server.address
      entry.isLeader = server.id == status.leader?.id
      entry.isVoter = server.suffrage == .voter
      entry.protocolVersion = "3"
      entry.lastIndex = seen.lastIndex
      return entry
    }
    response.index = status.latestConfigurationIndex
    return response
  }

  var autopilotHealth: AutopilotHealthReply { AutopilotHealthReply(autopilotState) }
}
