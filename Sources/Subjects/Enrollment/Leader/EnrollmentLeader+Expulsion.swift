import Basics
import Logging
import Model
import ProconsulCA
import ProconsulKernel
import ProconsulStore

extension EnrollmentLeader {
  func expel(_ nodes: [String], in scope: Scope, keepsKeys: Bool) async throws(ServerError)
    -> Expulsion
  {
    try await inTurn { [self] state in
      var enrolled = try state.enrollment(of: host)
      let machines = try Set(nodes.map(\.folded)).sorted().map { node in
        guard let machine = state.machine(node, in: scope) else {
          throw ServerError.invalid(
            "no machine is enrolled as \(node.goQuoted) in the partition \(scope.partition): "
              + "`consul operator enrollment list` shows all machines")
        }
        return machine
      }
      let servers = machines.filter(\.isServer)
      try requireQuorum(without: servers)
      // Remove the servers from Raft first, so that they receive no entry with a new secret, and the quorum does not
      // depend on them once they are cut off.
      for server in servers { try await host.removeServer(nodeID: server.nodeID) }
      var edit = EnrollmentEdit(state)
      for machine in machines { edit.expel(machine) }
      var expulsion = Expulsion()
      expulsion.hasServers = !servers.isEmpty
      expulsion.services = state.services(exposedBy: machines, in: scope)
      expulsion.leafExpiry = state.leafExpiry(signedAt: WallClock.now())
      if !keepsKeys, scope.isDefault, enrolled.stage > .adopting { expulsion.changes.append(.gossipKey) }
      if !keepsKeys, !servers.isEmpty { expulsion.changes.append(.authority) }
      for change in expulsion.changes { enrolled.plan(change, needsNewKeys: true) }
      if !servers.isEmpty { enrolled.serverSecret = .randomKey() }
      edit.publish(enrolled)
      try await commit(edit)
      logger.info("expelled machines", metadata: ["nodes": "\(machines.map(\.label).joined(separator: ","))"])
      try await deleteTokens(of: machines)
      expulsion.validJoinTokens = Set(machines.map(\.joinTokenID)).sorted().filter {
        state.joinToken(id: $0)?.status(at: WallClock.now()) == .valid
      }
      return expulsion
    }
  }

  private func requireQuorum(without servers: [Machine]) throws(ServerError) {
    if let leader = servers.first(where: { $0.nodeID == host.nodeID }) {
      throw .invalid("\(leader.node) is the leader: first run `consul operator raft transfer-leader`")
    }
    if servers.isEmpty { return }
    let voters = Set(host.voterIDs).subtracting(servers.map(\.nodeID))
    let alive = host.members.count { $0.isAlive && voters.contains($0.nodeID) }
    guard alive > voters.count / 2 else {
      throw .invalid(
        "only \(alive) of the \(voters.count) remaining voters are alive, which is not a quorum: expel the failed servers first"
      )
    }
  }
}
