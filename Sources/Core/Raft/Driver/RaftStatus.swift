/// A consistent view of a server, as in the `raft` section of `consul info`.
package struct RaftStatus: Sendable, Equatable {
  package enum State: String, Sendable {
    case follower = "Follower"
    case candidate = "Candidate"
    case leader = "Leader"
    case shutdown = "Shutdown"
  }

  package var state: State
  package var term: Term
  package var leader: RaftServer?
  package var lastLogIndex: LogIndex
  package var lastLogTerm: Term
  package var commitIndex: LogIndex
  package var appliedIndex: LogIndex
  /// Committed entries that are waiting to be applied.
  package var pendingApplyCount: UInt64
  package var lastSnapshotIndex: LogIndex
  package var lastSnapshotTerm: Term
  package var latestConfiguration: RaftConfiguration
  package var latestConfigurationIndex: LogIndex
  /// Other voters.
  package var peerCount: Int
  /// The peers as the leader sees them; empty on other servers.
  package var peers: [PeerStatus] = []
  /// Time since this server last kept up with a leader, or was one: zero on the leader, nil if it never did.
  package var lastContact: Duration?
  /// The current snapshot policy.
  package var snapshots = SnapshotPolicy()
  /// Entries that this server acknowledged are missing, so it does not vote until it has caught up.
  package var isIncomplete = false
  /// Entries of which no server has an intact copy, so that no leader can be elected.
  package var lostEntries: ClosedRange<LogIndex>?
  package var protocolVersion: Int { 3 }
  package var protocolVersionMin: Int { 0 }
  package var protocolVersionMax: Int { 3 }
  package var snapshotVersionMin: Int { 0 }
  package var snapshotVersionMax: Int { 1 }
  /// The storage error that stopped this server, if any.
  package var failure: RaftError?
}

/// A server's contact with the leader, as points in time, so that it stays accurate while the consensus thread is
/// stalled.
struct LeaderContact: Sendable {
  var isLeader = false
  var knownUntil: MonotonicInstant?
  var keptUpAt: MonotonicInstant?
  /// See `FollowerLag.firstCaughtUpIndex`.
  var firstCaughtUpIndex: LogIndex?

  func knowsLeader(at now: MonotonicInstant) -> Bool { knownUntil.map { now < $0 } ?? false }

  func age(at now: MonotonicInstant) -> Duration? {
    if isLeader, knowsLeader(at: now) { return .zero }
    // Zero identifies the leader.
    return keptUpAt.map { max(now.duration(since: $0), .nanoseconds(1)) }
  }
}

/// A status with the time at which it was taken.
struct PublishedStatus: Sendable {
  var status: RaftStatus
  var contact: LeaderContact
  var takenAt: MonotonicInstant

  /// The status at a later time, if the replica has made no step since.
  func status(at now: MonotonicInstant) -> RaftStatus {
    var status = status
    if !contact.knowsLeader(at: now) {
      status.leader = nil
      if status.state == .leader { status.state = .follower }
    }
    status.lastContact = contact.age(at: now)
    for position in status.peers.indices { status.peers[position].lastContact += now.duration(since: takenAt) }
    return status
  }
}

/// A peer as the leader sees it.
package struct PeerStatus: Sendable, Equatable {
  package var id: ServerID
  /// Time since the last response.
  package var lastContact: Duration
  /// Index of the last entry known to be in its log.
  package var matchIndex: LogIndex
  package var matchTerm: Term
  /// See `RaftStatus.isIncomplete`.
  package var isIncomplete = false
}
