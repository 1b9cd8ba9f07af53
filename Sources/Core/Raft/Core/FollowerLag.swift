/// When a follower last had everything that its leader had committed.
///
/// Contact alone does not tell: heartbeats also reach a follower that is waiting for a snapshot, and carry no commit index.
struct FollowerLag: Sendable {
  /// A commit index that the follower has not reached yet. The oldest is kept, so that one who always trails a busy leader
  /// still makes progress.
  private var awaited: (index: LogIndex, heardAt: MonotonicInstant)?
  /// The follower has everything that was committed at this time.
  private(set) var caughtUpAt: MonotonicInstant?
  /// Its commit index when it first caught up after its start.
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
    if caughtUpAt != nil { firstCaughtUpIndex = firstCaughtUpIndex ?? ownCommit }
  }
}
