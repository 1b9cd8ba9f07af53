import Model
import Logging
import NIOCore
import ProconsulAgentConfiguration
import ProconsulEnrollment
import ProconsulGossip
import ProconsulLocalAgent
import ProconsulServer
import ProconsulTelemetry
import Synchronization

/// The gossip pools of an agent: the LAN pool of its datacenter and, on servers, the WAN pool. Membership changes go to the
/// member table, user events to the local agent.
final class GossipPools: Sendable {
  private struct Running {
    var lan: GossipPool
    var wan: GossipPool?
    /// For the LAN pool, then the WAN pool; false if joining failed.
    var joins: [Task<Bool, Never>] = []
    var tasks: [Task<Void, Never>] = []
  }

  private static let newLeaderEvent = "consul:new-leader"

  private let setup: GossipSetup
  let members: MemberTable
  private let gateways: GatewayFederation?
  private let events: UserEvents
  /// The partition's gossip key. Set only on a client agent in a non-default partition.
  private let partitionKey: PartitionKey?
  /// The gossip pools of the non-default partitions. Empty except on servers.
  let partitions: PartitionPools
  private let leaderElected: @Sendable () -> Void
  private let shutDown: @Sendable (Agent.ExitMode) -> Void
  let lanDiscovery: ServerDiscovery
  let wanDiscovery: ServerDiscovery
  /// The queries that arrive in the LAN pool.
  let queries = AsyncStream.makeStream(of: ReceivedQuery.self, bufferingPolicy: .bufferingNewest(16))
  private let running = Mutex<Running?>(nil)
  private let logger = LogOutput.logger("agent.gossip")

  /// - Parameters:
  ///   - leaderElected: Called when a server announces that it has become the leader.
  ///   - shutDown: Called when the agent has to shut down, because another node owns its name or its ID, or because
  ///     `retry_max` attempts to join failed.
  init(
    _ setup: GossipSetup, members: MemberTable, gateways: GatewayFederation?, events: UserEvents,
    partitionKey: PartitionKey?, leaderElected: @escaping @Sendable () -> Void,
    shutDown: @escaping @Sendable (Agent.ExitMode) -> Void
  ) {
    self.leaderElected = leaderElected
    self.setup = setup
    self.members = members
    self.gateways = gateways
    self.events = events
    self.partitionKey = partitionKey
    partitions = PartitionPools(setup, members: members)
    self.shutDown = shutDown
    lanDiscovery = ServerDiscovery("retry_join", setup.configuration.join.lan)
    wanDiscovery = ServerDiscovery("retry_join_wan", setup.configuration.join.wan)
  }

  private var configuration: RuntimeConfiguration { setup.configuration }
  var datacenter: String { configuration.datacenter }

  var lan: GossipPool? { running.withLock { $0?.lan } }
  var wan: GossipPool? { running.withLock { $0?.wan } }

  // MARK: Life

  /// Opens the ports and starts joining.
  ///
  /// - Throws: `AgentError.listen` if a port cannot be opened.
  func start(on group: any EventLoopGroup) async throws(AgentError) {
    let options =
      if let partitionKey { try setup.pool(ofPartition: configuration.scope, key: partitionKey.initial()) } else {
        try setup.lan()
      }
    let lan = try await open(options, .lan, group)
    var wan: GossipPool?
    if var options = try setup.wan() {
      options.tunnel = gateways
      do throws(AgentError) {
        wan = try await open(options, .wan, group)
      } catch {
        await lan.stop()
        throw error
      }
    }
    events.setBroadcaster(GossipBroadcaster(lan))
    running.withLock { [wan] in $0 = Running(lan: lan, wan: wan) }
    announceCluster()
    members.setForceLeave { [lan, wan, partitions, configuration] name in
      for pool in [lan] + partitions.all { pool.forceLeave(name) }
      wan?.forceLeave("\(name).\(configuration.datacenter)")
    }
    let join = configuration.join
    var loops = [
      RetryJoin(
        pool: lan, network: "LAN", discovery: lanDiscovery, interval: join.lanInterval, attempts: join.lanMaxAttempts,
        key: partitionKey)
    ]
    var tasks: [Task<Void, Never>] = []
    if let partitionKey { tasks.append(Task { await partitionKey.follow(lan) }) }
    if let wan {
      loops.append(
        RetryJoin(
          pool: wan, network: "WAN", discovery: wanDiscovery, interval: join.wanInterval, attempts: join.wanMaxAttempts,
          gateways: gateways))
      if let gateways {
        gateways.serve(wan)
        tasks.append(Task { await gateways.keepDiscovering() })
      }
      tasks.append(Task { await self.flood(wan) })
      tasks.append(Task { await self.measureDistances() })
    }
    let joins = loops.map(retryJoin)
    tasks += zip(loops, joins).map { loop, join in Task { if await join.value { await loop.keepDiscovering() } } }
    running.withLock { [tasks] in
      $0?.joins = joins
      $0?.tasks = tasks
    }
  }

  private func retryJoin(_ loop: RetryJoin) -> Task<Bool, Never> {
    Task { [shutDown] in
      let hasJoined = await loop.run()
      if !hasJoined, !Task.isCancelled { shutDown(.shutdown) }
      return hasJoined
    }
  }

  /// Waits until the agent has joined the cluster, if addresses to join are configured.
  ///
  /// - Returns: false if joining failed or was stopped.
  func joined() async -> Bool { await running.withLock { $0?.joins.first }?.value ?? false }

  private func open(
    _ options: GossipPool.Options, _ pool: MemberTable.Pool, _ group: any EventLoopGroup
  ) async throws(AgentError) -> GossipPool {
    var options = options
    options.network = pool == .lan ? "lan" : "wan"
    options.settings.tags = members.tags(options.settings.tags)
    do throws(GossipError) {
      return try await GossipPool.start(options, group: group, logger: logger) {
        [members, events, leaderElected, shutDown, queries] event in
        if pool == .lan, case .query(let query) = event { queries.continuation.yield(query) }
        Self.take(event, of: pool, members, events, leaderElected: leaderElected, shutDown: shutDown)
      }
    } catch {
      let (what, option) = pool == .lan ? ("LAN gossip", "ports.serf_lan") : ("WAN gossip", "ports.serf_wan")
      switch error {
      case .cannotBind(let address, let reason):
        throw .listen(what: what, address: address, option: option, reason: reason)
      case .file(let path, let reason): throw .unusableFile(path: path, reason: reason)
      default: throw .configuration("cannot start \(what): \(error)")
      }
    }
  }

  private static func take(
    _ event: GossipEvent, of pool: MemberTable.Pool, _ members: MemberTable, _ events: UserEvents,
    leaderElected: @Sendable () -> Void, shutDown: @Sendable (Agent.ExitMode) -> Void
  ) {
    switch event {
    case .joined(let member), .left(let member), .failed(let member), .updated(let member),
      .statusChanged(let member):
      members.put(ClusterMember(member), in: pool)
    case .reaped(let member): members.forget(ClusterMember(member), in: pool)
    case .userEvent(let event):
      guard pool == .lan else { return }
      if event.name == newLeaderEvent { leaderElected() }
      events.receive(name: event.name, payload: event.payload, lamportTime: event.lamportTime)
    case .flapped, .query: break
    case .nameLost:
      LogOutput.logger("agent.gossip").critical(
        "another agent has this node name, shutting down: restart with a unique `node_name`")
      shutDown(.shutdown)
    case .copy(let name, let address):
      // A server may meet the original in either pool first, and names in the WAN pool end with the datacenter.
      let suffix = ".\(members.datacenter)"
      let node = pool == .wan && name.hasSuffix(suffix) ? String(name.dropLast(suffix.count)) : name
      shutDown(.copy(of: "\(node) at \(address.ip)"))
    }
  }

  /// Announces that this agent leaves, and waits until the message has spread.
  func leave() async {
    await withTaskGroup(of: Void.self) { group in
      for pool in [lan, wan] + partitions.all { group.addTask { await self.leave(pool) } }
    }
  }

  /// Does nothing if the agent is alone.
  private func leave(_ pool: GossipPool?) async {
    guard let pool, pool.members.count(where: { $0.status == .alive }) > 1 else { return }
    await pool.leave()
  }

  func stop() async {
    guard
      let was = running.withLock({ running in
        defer { running = nil }
        return running
      })
    else { return }
    for join in was.joins { join.cancel() }
    for task in was.tasks { task.cancel() }
    gateways?.serve(nil)
    await partitions.stop()
    await was.wan?.stop()
    await was.lan.stop()
  }

  // MARK: Enrollment

  /// Whether the servers manage the keys, so that `consul keyring` must not change them.
  var hasManagedKeys: Bool { setup.keyrings.areManaged }

  /// Installs in the running pools the keys that the machine has received from the servers.
  func useStoredKeys() {
    let stored = setup.keyrings.gossipKeys
    guard hasManagedKeys, let keyring = try? GossipKeyring(keys: setup.keyrings.keys(wan: false)) else { return }
    for pool in [lan, wan].compactMap(\.self) {
      pool.setKeyring(keyring)
      pool.setVerification(incoming: stored.verifiesIncoming, outgoing: stored.verifiesOutgoing)
    }
  }

  /// Joins a server that gossip does not report as alive.
  ///
  /// - Parameter all: the servers that may know the key of this agent's partition.
  func rejoin(_ pool: GossipPool, at server: ServerAddresses, among all: [ServerAddresses]) async {
    guard await partitionKey?.refresh(pool, fromServers: all.map(\.rpc)) == nil else { return }
    _ = await pool.join([server.gossip], ignoresOldEvents: true)
  }

  // MARK: Operators

  /// - Throws: `AgentError.configuration` with the reasons, if no agent at the address answered.
  func join(_ address: String, wan isWAN: Bool) async throws(AgentError) {
    guard let pool = isWAN ? wan : lan else {
      throw .configuration(
        configuration.isServer
          ? "WAN gossip is not enabled" : "only servers take part in the WAN pool: send this request to a server")
    }
    if isWAN, gateways != nil {
      throw .configuration("datacenters that are federated through mesh gateways join by primary_gateways")
    }
    if let problem = await partitionKey?.refresh(pool, from: [address]) { throw .configuration(problem) }
    let result = await pool.join([address], ignoresOldEvents: true)
    guard result.joinedCount == 0 else { return }
    let reasons = result.failures.map { "\t* \($0)\n" }.joined()
    throw .configuration("\(result.failures.count) error occurred:\n\(reasons)\n")
  }

  /// - Throws: `AgentError.configuration` for unknown names.
  func forceLeave(_ name: String, in scope: Scope, wan isWAN: Bool, prune: Bool) throws(AgentError) {
    if scope != configuration.scope, !isWAN {
      guard let known = members.members(ofPartition: scope).first(where: { $0.name.isSameName(as: name) }) else {
        throw .configuration("agent: No node found with name '\(name)'")
      }
      partitions[scope]?.forceLeave(known.name, prune: prune)
      return
    }
    let known = members.member(named: name, in: isWAN ? .wan : .lan)
    guard let known else { throw .configuration("agent: No node found with name '\(name)'") }
    (isWAN ? wan : lan)?.forceLeave(known.name, prune: prune)
    if !isWAN, ServerMember(known) != nil { for pool in partitions.all { pool.forceLeave(known.name, prune: prune) } }
    // Servers have a different name in the WAN pool.
    if !isWAN { wan?.forceLeave("\(known.name).\(configuration.datacenter)", prune: prune) }
  }

  /// Brings the tags that name this server's cluster and data format up to date.
  func announceCluster() {
    for pool in [lan, wan].compactMap(\.self) {
      do throws(GossipError) {
        try pool.setTags(members.tags(pool.settings.tags))
      } catch {
        logger.error("cannot announce the ID of this server's cluster", metadata: ["error": "\(error)"])
      }
    }
    partitions.announce()
  }

  /// Announces this server as the new leader to all agents.
  func announceLeader() {
    guard let lan else { return }
    do throws(GossipError) {
      for pool in [lan] + partitions.all {
        try pool.fire(Self.newLeaderEvent, payload: Array(configuration.nodeName.utf8))
      }
    } catch {
      logger.warning("failed to announce the new leader", metadata: ["error": "\(error)"])
    }
  }

  // MARK: Servers of this datacenter in the WAN pool

  private static let floodInterval = Duration.seconds(60)

  /// Joins all servers of the datacenter to the WAN pool, so that operators need to join only one.
  private func flood(_ wan: GossipPool) async {
    let (changes, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    members.observe { change in
      if case .changed(let member) = change, member.status == .alive, ServerMember(member) != nil { signal.yield() }
    }
    let clock = Task {
      while !Task.isCancelled {
        signal.yield()
        try? await Task.sleep(for: Self.floodInterval)
      }
    }
    defer { clock.cancel() }
    for await _ in changes {
      if Task.isCancelled { return }
      let missing = missingInWAN
      if !missing.isEmpty { _ = await wan.join(missing, ignoresOldEvents: true) }
    }
  }

  private var missingInWAN: [String] {
    let known = Set(members.members(of: .wan).filter { $0.status == .alive }.map { $0.name.folded })
    return members.servers.compactMap { server in
      let name = "\(server.name).\(configuration.datacenter)"
      guard server.status == .alive, !known.contains(name.folded), let member = members.member(named: server.name)
      else { return nil }
      let port = server.wanPort ?? configuration.ports.serfWAN
      let host = member.address.contains(":") ? "[\(member.address)]" : member.address
      return "\(name)/\(host):\(port)"
    }
  }
}

/// User events over gossip.
struct GossipBroadcaster: UserEventBroadcaster {
  let pool: GossipPool

  init(_ pool: GossipPool) { self.pool = pool }

  func send(name: String, payload: [UInt8]) throws(UserEventError) {
    let time = pool.statistics.eventTime
    if let problem = SerfEventSize.problem(name: name, payload: payload, lamportTime: time) { throw .notSent(problem) }
    do throws(GossipError) {
      try pool.fire(name, payload: payload)
    } catch {
      throw .notSent("\(error)")
    }
  }
}
