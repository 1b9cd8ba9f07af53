import Model
import ProconsulOperator
import ProconsulRaft

/// Decides which servers autopilot promotes, demotes and removes. A pure core.
struct AutopilotDecisions: Sendable {
  let configuration: AutopilotConfiguration
  /// When this leader took over. Before that, it could not observe how long servers have been stable.
  let watchingSince: Timestamp
  /// The `bootstrap_expect` of the servers; 0 if they have none.
  var expectedServers = 0

  /// Who should vote.
  func plan(_ state: AutopilotState, now: Timestamp) -> VoterPlan {
    // Shortly after an election, nobody can have been observed for that long.
    let isNewLeader = now.since(watchingSince) <= configuration.serverStabilizationTime
    let usable = state.servers.filter { server in
      let isSettled = now.since(server.stableSince) >= configuration.serverStabilizationTime
      guard server.observation.isVoter else { return server.isHealthy && (isSettled || isNewLeader) }
      // A voter keeps its place through a short lapse.
      return server.isHealthy || !(isSettled || isDead(server))
    }
    return VoterPlan(
      state, usable: Set(usable.map(\.observation.id)), configuration: configuration, expectedServers: expectedServers)
  }

  /// The dead servers to remove: at most a minority of the voters, never below `MinQuorum`, and only while the leader hears
  /// from a majority of the remaining voters, and they keep up. Non-voters first, since the quorum does not need them.
  ///
  /// A server is not dead because gossip says so: gossip may report a live Raft peer as failed while it has not yet noticed
  /// that another one is gone. Without the first, the removal could not be committed.
  func removals(_ state: AutopilotState) -> [ServerID] {
    guard configuration.cleanupDeadServers else { return [] }
    let dead = state.servers.filter { isDead($0) && !$0.isLeader }
    let deadVoters = dead.filter(\.observation.isVoter)
    let heard = state.servers.count { $0.observation.isVoter && isHeard($0) && !isDead($0) && !$0.isBehind }
    var voters = state.voters.count
    var removable = max(voters - 1, 0) / 2
    var removals = dead.filter { !$0.observation.isVoter }.map(\.observation.id)
    for server in deadVoters {
      guard removable > 0, voters - 1 >= Int(clamping: configuration.minQuorum), heard > (voters - 1) / 2 else { break }
      removable -= 1
      voters -= 1
      removals.append(server.observation.id)
    }
    return removals
  }

  private func isDead(_ server: AutopilotState.Server) -> Bool {
    switch server.observation.nodeStatus {
    case "left": true
    case "failed", "none": !isHeard(server)
    default: false
    }
  }

  private func isHeard(_ server: AutopilotState.Server) -> Bool {
    server.isLeader || server.observation.lastContact.map { $0 <= configuration.lastContactThreshold } ?? false
  }
}
