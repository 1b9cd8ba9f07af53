import Model

/// Follows how a server's stored log trails the leader's, from one observation to the next. A pure core.
///
/// The distance alone says little. In a quiet datacenter, a server that stores nothing stays close for hours, and a
/// sound follower of a busy leader is always some way behind.
struct CatchUp: Sendable, Equatable {
  /// Longer than two of autopilot's rounds, and than a slow write to disk.
  static let patience = GoDuration.seconds(5)

  private struct Goal: Sendable, Equatable {
    /// The leader's last index at `setAt`.
    var index: UInt64
    var setAt: Timestamp
  }

  private var stored: UInt64 = 0
  /// Since when the server has lacked entries without storing any; nil while it has them all.
  private var idleSince: Timestamp?
  /// The oldest goal that the server has not reached.
  private var goal: Goal?
  /// The server has every entry that the leader had at this time.
  private var completeAt: Timestamp?
  /// Whether the server has stopped storing entries. That lasts until it has made up for what it missed, so that a disk
  /// that accepts a write now and then does not make it flap.
  private(set) var isStuck = false

  mutating func observe(stored index: UInt64, of leaderIndex: UInt64, now: Timestamp) {
    defer { stored = index }
    guard index < leaderIndex else {
      self = CatchUp()
      completeAt = now
      return
    }
    let idleSince = index == stored ? idleSince ?? now : now
    self.idleSince = idleSince
    let next = Goal(index: leaderIndex, setAt: now)
    if now.since(idleSince) >= Self.patience {
      isStuck = true
      goal = next
    } else if let reached = goal, index >= reached.index {
      isStuck = false
      completeAt = reached.setAt
      goal = next
    } else {
      goal = goal ?? next
    }
  }

  /// Whether the server has everything that the leader had a moment ago, however many entries have come since.
  func isCloseInTime(at now: Timestamp) -> Bool { completeAt.map { now.since($0) < Self.patience } ?? false }
}
