package import ProconsulRaft

extension RaftResponse {
  /// Whether the response names its sender (wire/raft.md, part A).
  package var namesResponder: Bool {
    switch self {
    case .appendEntries, .requestVote, .requestPreVote, .survey, .fetch: true
    case .installSnapshot, .timeoutNow, .error: false
    }
  }
}

extension RaftSettings {
  /// Timeouts for `performance.raft_multiplier` (1 … 10; 5 is the default of an agent).
  package static func scaled(multiplier: Int) -> RaftSettings {
    RaftSettings(
      heartbeatTimeout: .seconds(1) * multiplier, electionTimeout: .seconds(1) * multiplier,
      leaderLeaseTimeout: .milliseconds(500) * multiplier)
  }
}
