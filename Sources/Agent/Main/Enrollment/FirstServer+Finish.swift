import Basics
import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulEnrollment
import ProconsulGossip
import ProconsulKernel
import ProconsulRaft
import ProconsulServer
import ProconsulStore
import ProconsulTelemetry

extension FirstServer {
  /// The number of agents from a backup that are told about the new server concurrently.
  private static let invitationsMax = 32
  /// How long a recovered server waits for the first agent to answer.
  private static let invitationTime = Duration.seconds(3)
  /// How long gossip gets to tell it of another server that is recovering the datacenter at the same time.
  private static let listeningTime = Duration.seconds(2)

  /// Performs any remaining steps. Raft and gossip must be running.
  static func finish(_ agent: Agent) async throws {
    guard var credentials = agent.enrollment.current, let founding = credentials.founding, let server = agent.server,
      let leader = server.enrollmentLeader
    else { return }
    let logger = LogOutput.logger("agent.enrollment")
    let configuration = agent.configuration
    var machine = credentials.machine(nodeID: agent.nodeID)
    machine.enrolledAt = WallClock.now()
    while !server.isLeader { try await Task.sleep(for: .milliseconds(10)) }
    if !founding.backup.isEmpty, server.store.current.enrolledDatacenter?.founder != machine.id {
      try await restore(founding.backup, agent, server)
      logger.info("restored the snapshot", metadata: ["file": "\(founding.backup)"])
    }
    try await leader.found(founding.datacenter, by: machine, managementToken: founding.managementToken)
    if !founding.backup.isEmpty { try await claimDatacenter(server, agent) }
    if configuration.acl.enabled {
      let path = "\(configuration.dataDirectory)/management-token"
      try await NIOThreadPool.singleton.runIfActive {
        try SmallFile.replace(path, with: founding.managementToken.revealed + "\n")
      }
      logger.info("wrote the management token: keep a copy in a safe place", metadata: ["file": "\(path)"])
    }
    credentials.founding = nil
    try await agent.enrollment.write(credentials)
  }

  private static func restore(_ path: String, _ agent: Agent, _ server: ServerNode) async throws {
    let configuration = agent.configuration
    let backup = try await NIOThreadPool.singleton.runIfActive { try RecoveryBackup(at: path, configuration) }
    try await CancellableCall<Void>().result { completion in
      server.restoreSnapshot(backup.archive, datacenter: "", token: "", on: agent.group.next(), completion)
      return nil
    }
    while !server.isLeader { try await Task.sleep(for: .milliseconds(10)) }
  }

  /// Lets the agents use the recovered server, unless they know another live server. No write has been accepted yet.
  private static func claimDatacenter(_ server: ServerNode, _ agent: Agent) async throws {
    let state = server.store.current
    inviteAgents(of: state, agent)
    if state.hasEnrolledClients || !agent.configuration.join.lan.isEmpty {
      let deadline = ContinuousClock.now + invitationTime
      while agent.members.count == 1, ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(20)) }
      try await Task.sleep(for: listeningTime)
    }
    // Among servers that recover at the same time, the lowest cluster ID wins.
    let own = agent.members.ownCluster?.id ?? ""
    let rivals = agent.members.otherServers.filter {
      $0.status == .alive && ($0.cluster?.isPending != true || $0.clusterID < own)
    }
    let namesake = agent.pools.lan?.lastNamesake.map { [$0.ip.description] } ?? []
    let addresses = rivals.map(\.rpcAddress) + ClusterConnections.serverAddresses(namesake, agent.configuration)
    // Gossip may not have noticed yet that a lost server has failed, and this server may have its address.
    let others = addresses.filter { $0 != server.raft.options.address }
    let running = await RecoveryBackup.running(among: others, agent.configuration) { !$0.isEmpty }
    guard !running.isEmpty else { return agent.endRecovery() }
    if namesake.isEmpty { await agent.pools.leave() }
    throw AgentError.configuration(
      """
      the datacenter has running servers already, at \(running.joined(separator: ", ")), and a second recovery would \
      fork its data. Recover only one server. To add this machine as a server, empty its data directory, and start it \
      with a token from `consul operator join-token create -server` instead of -init and -restore
      """)
  }

  /// Contacts the agents, which know only the addresses of the lost servers. Assumes that they use the same gossip port
  /// as this server.
  private static func inviteAgents(of state: StateSnapshot, _ agent: Agent) {
    let (pools, port) = (agent.pools, agent.configuration.ports.serfLAN)
    for scope in state.tables.partitions {
      var nodes = state.in(scope).nodes().value.map(\.value).filter {
        state.machine($0.node, in: scope)?.isServer == false
      }
      Task {
        // The pool of a partition opens a moment after the restore.
        for _ in 0..<60 where !scope.isDefault && !nodes.isEmpty && pools.partitions[scope] == nil {
          try await Task.sleep(for: .seconds(1))
        }
        while !nodes.isEmpty, let pool = scope.isDefault ? pools.lan : pools.partitions[scope] {
          await withDiscardingTaskGroup { joins in
            for node in nodes.suffix(invitationsMax) {
              joins.addTask { _ = await pool.join([HostAndPort.join(node.address, port)]) }
            }
          }
          // Joining one agent reveals all agents that have the same key. An agent with a newer key rejects the join,
          // but then asks this server for keys.
          let known = Set(pool.members.map(\.name))
          nodes = nodes.dropLast(invitationsMax).filter { !known.contains($0.node) }
        }
      }
    }
  }
}

extension StateSnapshot {
  fileprivate var hasEnrolledClients: Bool {
    nodes().value.contains { machine($0.value.node, in: .default)?.isServer == false }
  }
}
