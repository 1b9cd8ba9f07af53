// Replaces the state of a follower that has diverged from the other servers. The follower sees an ordinary snapshot: it
// keeps its vote, and loses no entry that it has acknowledged.

extension RaftCore {
  /// How long the leader may take to create its snapshot, in nanoseconds.
  private static let snapshotTimeout: UInt64 = 300_000_000_000

  mutating func beginReplacement(of peer: ServerID, now: MonotonicInstant) {
    if let obstacle = proposalObstacle { return emit(.refused(obstacle)) }
    guard let position = leadership?.position(of: peer), let progress = leadership?.progress[position],
      progress.removal == nil, progress.replacement == nil
    else { return }
    leadership?.progress[position].replacement = Progress.Replacement(lastSent: log.lastIndex, begunAt: now)
    appendOwn([LogEntry(index: 0, term: 0, kind: .noop)], now: now)
  }

  /// - Returns: whether entries must be withheld from the follower for now.
  mutating func continueReplacement(_ position: Int, now: MonotonicInstant) -> Bool {
    guard let replacement = leadership?.progress[position].replacement else { return false }
    if log.snapshotIndex > replacement.lastSent {
      sendSnapshot(position, now: now)
      return true
    }
    // If the quorum depends on this follower, nothing commits, so give up after an election timeout.
    let isCommitted = commitIndex > replacement.lastSent
    if now.since(replacement.begunAt) > (isCommitted ? Self.snapshotTimeout : timing.election) {
      leadership?.progress[position].replacement = nil
      return false
    }
    leadership?.progress[position].retryAt = now + timing.commit
    if isCommitted { emit(.snapshotNeeded) }
    return true
  }
}
