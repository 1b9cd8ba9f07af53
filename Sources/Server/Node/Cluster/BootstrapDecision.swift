package import ProconsulRaft

/// Decides when the expected number of servers (`bootstrap_expect`) can bootstrap a cluster. A pure core.
package enum BootstrapDecision: Sendable, Equatable {
  /// Not enough servers yet.
  case wait
  /// The servers disagree about their number; an operator has to correct that.
  case conflict(String)
  /// Ask these servers for an existing cluster; if there is none, bootstrap one with this configuration.
  case bootstrap(asking: [ServerMember], RaftConfiguration)

  /// - Parameters:
  ///   - servers: the servers in the LAN pool, including this one.
  ///   - expect: the number of servers that this one expects.
  package static func make(
    _ servers: [ServerMember], ownID: ServerID, expect: Int, datacenter: String
  ) -> BootstrapDecision {
    let ours = servers.filter { $0.datacenter == datacenter && ($0.status == .alive || $0.id == ownID) }
    for server in ours {
      if server.expect != 0, server.expect != expect {
        return .conflict(
          "Member \(server.name) has a conflicting expect value. All nodes should expect the same number")
      }
      if server.bootstraps {
        return .conflict("Member \(server.name) has bootstrap mode. Expect disabled")
      }
    }
    let voters = ours.filter { !$0.isReadReplica }
    guard voters.count >= expect, voters.contains(where: { $0.id == ownID }) else { return .wait }
    let configuration = RaftConfiguration(
      servers: ours.sorted { $0.id < $1.id }.map {
        RaftServer(id: $0.id, address: $0.rpcAddress, suffrage: $0.isReadReplica ? .nonVoter : .voter)
      })
    return .bootstrap(asking: ours.filter { $0.id != ownID }, configuration)
  }
}
