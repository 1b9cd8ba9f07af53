package import Model
package import ProconsulCA
package import ProconsulKernel

/// What enrollment needs from the agent of a server.
package protocol EnrollmentHost: Sendable {
  /// The `EnrolledDatacenter.id` in this server's own data directory; nil if the server is not enrolled.
  var datacenterID: String? { get }
  var nodeID: String { get }
  /// The node IDs of the servers that vote.
  var voterIDs: [String] { get }
  /// The agents of all partitions, except those that have left.
  var members: [GossipMember] { get }
  /// The agents of all partitions that have left, and that gossip still lists.
  var departedMembers: [GossipMember] { get }
  /// The CA of a `FoundingToken`, while this server has only that token's keys; nil once it is part of a datacenter.
  var provisionalAuthority: String? { get }
  /// The other datacenters in the WAN pool.
  var federatedDatacenters: [String] { get }
  var servers: [ServerAddresses] { get }
  var setup: HostSetup { get }
  /// Removes a server from the Raft configuration, if it is there.
  func removeServer(nodeID: String) async throws(ServerError)
  /// Removes a failed member from gossip.
  func forceLeave(_ member: GossipMember)
  /// Makes all agents drop a member that has failed or left from their lists.
  func prune(_ member: GossipMember)
}

package struct GossipMember: Sendable, Equatable {
  package let name: String
  package let scope: Scope
  package let nodeID: String
  package let isServer: Bool
  package let isAlive: Bool

  package init(name: String, scope: Scope, nodeID: String, isServer: Bool, isAlive: Bool) {
    self.name = name
    self.scope = scope
    self.nodeID = nodeID
    self.isServer = isServer
    self.isAlive = isAlive
  }
}

/// The parts of a server's own configuration that enrollment uses.
package struct HostSetup: Sendable {
  /// The settings that all agents have to share, without gossip keys and addresses.
  package var settings = AutoConfigSettings()
  /// The DNS domain, without a trailing dot.
  package var domain = "consul"
  /// All domains for which the server answers DNS queries.
  package var domains: [String] = []
  /// The server's own `ExtraNames`.
  package var extraNames: [String] = []
  package var gossip = GossipKeys()
  package var usesTLS = false
  /// The CAs that the server trusts for internal RPC, in PEM.
  package var authorities: [String] = []
  package var certificateLifetime = Duration.seconds(7 * 86400)

  package init() {}
}

/// The addresses of a server, as `host:port`.
package struct ServerAddresses: Record, Hashable {
  package var rpc = ""
  package var gossip = ""

  package init() {}

  package init(rpc: String, gossip: String) {
    self.rpc = rpc
    self.gossip = gossip
  }

  package static let schema = Schema<ServerAddresses>("ServerAddresses") {
    $0.field("RPC", \.rpc)
    $0.field("Gossip", \.gossip)
  }
}
