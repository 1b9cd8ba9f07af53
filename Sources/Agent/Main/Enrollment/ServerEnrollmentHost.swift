import Basics
import Model
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulCertificates
import ProconsulEnrollment
import ProconsulKernel
import ProconsulRaft
import ProconsulServer
import ProconsulStore
import Synchronization
import TransportSecurity

/// Provides a server's enrollment component with information from its agent.
final class ServerEnrollmentHost: EnrollmentHost {
  /// The parts of the agent that are created after this object, and that own it.
  private struct Parts {
    weak var server: ServerNode?
    weak var pools: GossipPools?
  }

  let nodeID: String
  private let configured: HostSetup
  private let file: CredentialsFile
  private let table: MemberTable
  private let security: TransportSecurity
  private let keyrings: KeyringStore
  private let parts = Mutex(Parts())

  init(
    _ configuration: RuntimeConfiguration, nodeID: String, file: CredentialsFile, members: MemberTable,
    security: TransportSecurity, keyrings: KeyringStore
  ) {
    self.nodeID = nodeID
    configured = HostSetup(configuration)
    self.file = file
    table = members
    self.security = security
    self.keyrings = keyrings
  }

  func attach(_ server: ServerNode?, _ pools: GossipPools) {
    parts.withLock { $0 = Parts(server: server, pools: pools) }
  }

  private var server: ServerNode? { parts.withLock { $0.server } }

  var datacenterID: String? { file.current?.grant?.datacenterID }
  var voterIDs: [String] { server?.raft.configuration.servers.voters.map(\.id) ?? [] }
  var federatedDatacenters: [String] { table.datacenters.filter { $0 != table.datacenter } }
  var servers: [ServerAddresses] { table.serverAddresses }

  var provisionalAuthority: String? { file.current?.foundingToken?.datacenter.authority.certificate }
  var members: [GossipMember] { members { $0.status != .left } }
  var departedMembers: [GossipMember] { members { $0.status == .left } }

  private func members(where isIncluded: (ClusterMember) -> Bool) -> [GossipMember] {
    (server?.store.current.tables.partitions ?? []).flatMap { scope in
      (scope.isDefault ? table.members() : table.members(ofPartition: scope)).filter(isIncluded).map {
        GossipMember(
          name: $0.name, scope: scope, nodeID: $0.nodeID, isServer: !$0.isClient, isAlive: $0.status == .alive)
      }
    }
  }

  var setup: HostSetup {
    var setup = configured
    setup.gossip = keyrings.gossipKeys
    setup.usesTLS = security.usesTLSForRPC
    setup.authorities = security.manualAuthorities.map { SignedCertificate.pem(der: $0) }
    return setup
  }

  func removeServer(nodeID: String) async throws(ServerError) {
    guard let server, server.raft.configuration.servers.servers.contains(where: { $0.id == nodeID }) else { return }
    try await CancellableCall<Void>().result { completion in
      server.removePeer(id: nodeID, address: "", completion)
      return nil
    }
  }

  func forceLeave(_ member: GossipMember) { remove(member, prune: false) }
  func prune(_ member: GossipMember) { remove(member, prune: true) }

  private func remove(_ member: GossipMember, prune: Bool) {
    // Ignore errors, because the member may have been reaped in the meantime.
    try? parts.withLock { $0.pools }?.forceLeave(member.name, in: member.scope, wan: false, prune: prune)
  }
}

extension HostSetup {
  /// Derives the setup from the configuration, leaving out values that only a running agent knows.
  init(_ configuration: RuntimeConfiguration) {
    self.init()
    settings = AutoConfigSettings(configuration, key: nil, servers: [])
    // The enrollment stage determines how strict TLS is, and the grant carries the gossip keys.
    settings.gossip = nil
    settings.tls?.verifyOutgoing = false
    settings.tls?.verifyServerHostname = false
    domain = configuration.domainName
    domains = [configuration.dns.domain, configuration.dns.altDomain]
    extraNames = configuration.enrollment.certificateNames
    certificateLifetime = configuration.enrollment.certificateLifetime.duration
    if !configuration.encryption.key.isEmpty { gossip.keys = [Secret(configuration.encryption.key)] }
  }
}

extension MemberTable {
  /// The servers that have not left, the live ones first.
  var serverAddresses: [ServerAddresses] {
    let known = servers
    return (known.filter { $0.status == .alive } + known.filter { $0.status == .failed }).compactMap { server in
      member(named: server.name).map {
        ServerAddresses(rpc: server.rpcAddress, gossip: HostAndPort.join($0.address, $0.port))
      }
    }
  }
}
