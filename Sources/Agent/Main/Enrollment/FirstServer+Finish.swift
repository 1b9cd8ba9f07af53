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
import ProconsulServer
import ProconsulStore
import ProconsulTelemetry

extension FirstServer {
  /// The number of agents from a backup that are told about the new server concurrently.
  private static let invitationsMax = 32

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
    if !founding.backup.isEmpty { inviteAgents(of: server.store.current, agent) }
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
