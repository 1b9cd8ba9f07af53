import ProconsulSystem

/// Tracks when a follower last had every entry that its leader had committed.
///
/// Contact with the leader is not enough: heartbeats carry no commit index, and also reach a follower that is waiting
/// for a snapshot.
struct FollowerLag: Sendable {
  /// A commit index that the follower has not reached yet. The oldest such index is kept, so that `caughtUpAt` still
  /// advances on a follower that always trails a busy leader.
  private var awaited: (index: LogIndex, heardAt: MonotonicInstant)?
  /// The follower has everything that was committed at this time.
  private(set) var caughtUpAt: MonotonicInstant?
  /// The follower's commit index when it first caught up after starting.
  private(set) var firstCaughtUpIndex: LogIndex?

  /// - Parameter ownCommit: nil until an entry of the leader's term is committed here. Before that, the leader itself may not know
  ///   all that is committed (the paper, section 8).
  mutating func heard(leaderCommit: LogIndex, ownCommit: LogIndex?, now: MonotonicInstant) {
    guard let ownCommit else { return awaited = awaited ?? (leaderCommit, now) }
    if ownCommit >= leaderCommit {
      caughtUpAt = now
      awaited = nil
    } else if let reached = awaited, ownCommit >= reached.index {
      caughtUpAt = reached.heardAt
      awaited = (leaderCommit, now)
    } else {
      awaited = awaited ?? (leaderCommit, now)
    }
    checkInvariant(awaited.map { $0.index > ownCommit } ?? true, "an awaited index has not been reached")
    if caughtUpAt != nil { firstCaughtUpIndex = firstCaughtUpIndex ?? ownCommit }
  }
}
