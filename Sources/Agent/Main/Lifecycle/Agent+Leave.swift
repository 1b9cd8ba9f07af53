import Logging
import Model
import NIOCore
import ProconsulAgentConfiguration
import ProconsulHTTPServer
import ProconsulLastGood
import ProconsulLocalAgent
import ProconsulRaft
import ProconsulServer
import Synchronization

extension Agent {
  /// How long a server waits to be removed from the Raft configuration.
  private static let removalTimeout = Duration.seconds(5)
  /// How long a leader waits for another server to take over. One that responds does so within milliseconds.
  private static let transferTimeout = Duration.seconds(1)

  /// Leaves the gossip pools, so that the others do not treat this agent as failed.
  func leaveCluster() async {
    await stopEnrollment()
    // The leader deregisters this node. Anti-entropy must not register it again meanwhile.
    local.pauseSync()
    lastGood?.forgetServers()
    logger.info("Gracefully shutting down agent...")
    let isAlone = !members.members().contains { $0.status == .alive && $0.name != configuration.nodeName }
    let servers = server?.raft.configuration.servers.servers.count ?? 0
    await transferLeadership()
    await pools.leave()
    guard let server, servers > 1 else { return }
    // The new leader removes this server once it learns that it left.
    let clock = ContinuousClock()
    let end = clock.now + Self.removalTimeout
    while clock.now < end, server.raft.configuration.servers.servers.contains(where: { $0.id == nodeID }) {
      try? await Task.sleep(for: .milliseconds(50))
    }
    // Keep answering requests that still arrive here.
    if !isAlone {
      try? await Task.sleep(for: .nanoseconds(max(configuration.performance.leaveDrainTime.nanoseconds, 0)))
    }
  }

  /// Answers the clients that asked the agent to leave, after it stops accepting connections.
  func answerLeaveRequests() async {
    let leaveWaiters = state.withLock { state in
      defer { state.leaveWaiters = nil }
      return state.leaveWaiters ?? []
    }
    guard !leaveWaiters.isEmpty else { return }
    await state.withLock { $0.http }?.stopAccepting()
    for promise in leaveWaiters { promise.succeed() }
  }

  /// Transfers leadership before this server stops, so that clients do not wait for an election.
  func transferLeadership() async {
    guard let server, server.isLeader, server.raft.configuration.servers.voters.count > 1 else { return }
    let (end, ending) = AsyncStream.makeStream(of: Void.self)
    server.transferLeadership(to: "") { [logger] result in
      if case .failure(let error) = result {
        logger.warning("failed to transfer leadership", metadata: ["error": "\(error)"])
      }
      ending.finish()
    }
    let limit = Task {
      try await Task.sleep(for: Self.transferTimeout)
      ending.finish()
    }
    for await _ in end {}
    limit.cancel()
    // Writes that were held during the transfer are forwarded to the new leader once it has made contact.
    let deadline = ContinuousClock.now + Self.transferTimeout
    while server.raft.leader == nil, ContinuousClock.now < deadline { try? await Task.sleep(for: .milliseconds(5)) }
  }
}
