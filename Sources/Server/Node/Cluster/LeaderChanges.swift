import Basics
import Model

/// Determines which leader changes are logged, and when. A pure core: time is passed in.
///
/// The log of every server shows the leader of each term and, while there is none, repeats that at increasing intervals.
struct LeaderChanges: Sendable {
  /// The leader of one term.
  struct Leader: Sendable, Equatable {
    var name: String
    var term: UInt64
    /// Whether it is this server, whose own leadership changes are already logged elsewhere.
    var isSelf = false
  }

  enum Event: Sendable, Equatable {
    /// - absence: time without a leader, if it was logged before.
    case elected(Leader, absence: GoDuration?)
    /// The same leader in the same term: only this server had lost contact.
    case regained(Leader)
    case lost(Leader)
    /// There has been no leader for this long.
    case missing(GoDuration)
  }

  /// Longer than a normal election.
  static let backoff = Backoff(from: .seconds(10), upTo: .seconds(300))

  private var leader: Leader?
  /// The last leader, while there is none.
  private var previous: Leader?
  private var leaderlessSince: UInt64
  /// How often the present lack of a leader was reported.
  private var reports = 0
  /// When to call `tick`, in nanoseconds; nil while there is a leader.
  private(set) var deadline: UInt64?

  /// - Parameter now: monotonic nanoseconds.
  init(now: UInt64) {
    leaderlessSince = now
    deadline = now + Self.backoff.nanoseconds(after: 1)
  }

  /// Updates the leader known to this server.
  mutating func heard(_ new: Leader?, now: UInt64) -> Event? {
    guard new != leader else { return nil }
    defer { leader = new }
    guard let new else {
      previous = leader
      leaderlessSince = now
      reports = 0
      deadline = now + Self.backoff.nanoseconds(after: 1)
      return leader.flatMap { $0.isSelf ? nil : .lost($0) }
    }
    let isKnown = leader == nil && previous == new
    let absence = leader == nil && reports > 0 ? Self.seconds(from: leaderlessSince, to: now) : nil
    deadline = nil
    return isKnown ? .regained(new) : .elected(new, absence: absence)
  }

  /// Call it at `deadline`.
  mutating func tick(now: UInt64) -> Event? {
    guard let due = deadline, due <= now else { return nil }
    reports += 1
    deadline = now + Self.backoff.nanoseconds(after: reports + 1)
    return .missing(Self.seconds(from: leaderlessSince, to: now))
  }

  private static func seconds(from start: UInt64, to end: UInt64) -> GoDuration {
    .seconds(Int(clamping: (end - min(start, end)) / 1_000_000_000))
  }
}
