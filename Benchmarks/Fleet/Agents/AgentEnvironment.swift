import Logging
import Model
import NIOCore
import ProconsulGossip
import ProconsulKernel
import ProconsulRPC
import ProconsulServer
import ProconsulSubjects
import Synchronization
import TransportSecurity

/// What the simulated agents of a partition share.
final class AgentEnvironment: Sendable {
  let settings: FleetSettings
  let scope: Scope
  let tokens: [String]
  let layout: Layout
  /// They have one certificate, but every connection has a full handshake.
  let security: OutgoingSecurity
  let changes: ChangeTracker
  /// What the servers last said in `MemberTable.sizeTag`.
  let announcedSize = Atomic(0)
  /// To standard error.
  let logger: Logger

  init(_ settings: FleetSettings, _ pool: PoolSettings, _ layout: Layout) throws {
    self.settings = settings
    scope = Scope(partition: pool.partition)
    tokens = pool.tokens
    self.layout = layout
    changes = ChangeTracker(agentCount: layout.agentCount)
    var tls = AgentTLSSettings()
    tls.internalRPC.authorityFile = settings.authorityFile
    tls.internalRPC.certificateFile = settings.certificateFile
    tls.internalRPC.keyFile = settings.keyFile
    tls.internalRPC.verifiesOutgoing = true
    tls.internalRPC.verifiesServerHostname = true
    security = OutgoingSecurity(try TransportSecurity(tls), members: MemberTable(datacenter: FleetSettings.datacenter))
    var logger = Logger(label: "agent", factory: StreamLogHandler.standardError(label:))
    logger.logLevel = .warning
    self.logger = logger
  }

  /// The number of agents by which each one spaces its calls.
  var datacenterSize: Int { max(layout.agentCount, announcedSize.load(ordering: .relaxed)) }

  /// The connections of an agent.
  func callSettings(ofAgent number: Int) -> RPCClient.Settings {
    var calls = RPCClient.Settings()
    calls.localAddress = layout.address(ofAgent: number)
    calls.upgrade = { [security] in security.upgrade(to: $0) }
    calls.hasTenancy = !scope.isDefault
    return calls
  }

  /// Asks a server for the gossip key of the partition, once for all agents.
  func fetchGossipKey(on loop: any EventLoop) throws -> String {
    let servers = ServerList()
    servers.update(settings.join.compactMap { NodeAddress($0) }.map { "\($0.ip):8300" })
    let client = RPCClient(group: loop, settings: callSettings(ofAgent: 0), logger: logger)
    defer { client.shutdown() }
    let backend = ClusterBackend(datacenter: FleetSettings.datacenter, servers: servers, client: client)
    var options = QueryOptions(in: scope)
    options.token = tokens[0]
    let key = loop.makePromise(of: String.self)
    backend.query(PartitionGossipKey(node: layout.name(ofAgent: 0)), options, on: loop) {
      key.completeWith($0.map(\.value.revealed).mapError { $0 })
    }
    return try withExtendedLifetime(backend) { try key.futureResult.wait() }
  }
}
