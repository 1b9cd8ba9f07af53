/// Raft timeouts and limits.
package struct RaftSettings: Sendable, Equatable {
  /// How long a follower waits for the leader (1 … 2 times this, at random) before it starts an election. Longer: fewer
  /// needless elections on slow machines; shorter: faster failover.
  package var heartbeatTimeout: Duration
  /// How long a candidate waits (1 … 2 times this) before it retries.
  package var electionTimeout: Duration
  /// A leader steps down if no quorum responds for this long.
  package var leaderLeaseTimeout: Duration
  /// How soon (1 … 2 times this) followers learn of a new commit index if no entries are sent.
  package var commitTimeout: Duration
  /// Maximum number of entries in one AppendEntries request.
  package var appendEntriesMax: Int
  /// Maximum number of append requests in flight to one follower while pipelining.
  package var pipelineDepthMax: Int
  /// Hold a pre-vote before each election, so that a server returning from a partition does not disrupt the leader.
  package var preVote: Bool

  package init(
    heartbeatTimeout: Duration = .seconds(1), electionTimeout: Duration = .seconds(1),
    leaderLeaseTimeout: Duration = .milliseconds(500), commitTimeout: Duration = .milliseconds(50),
    appendEntriesMax: Int = 64, pipelineDepthMax: Int = 2, preVote: Bool = true
  ) {
    self.heartbeatTimeout = heartbeatTimeout
    self.electionTimeout = electionTimeout
    self.leaderLeaseTimeout = leaderLeaseTimeout
    self.commitTimeout = commitTimeout
    self.appendEntriesMax = appendEntriesMax
    self.pipelineDepthMax = pipelineDepthMax
    self.preVote = preVote
  }

  /// Timeouts for `agent -dev`.
  package static let development = RaftSettings(
    heartbeatTimeout: .milliseconds(35), electionTimeout: .milliseconds(52), leaderLeaseTimeout: .milliseconds(20))
}
