import Model
import NIOCore

/// Decides when no server counts as answering. A pure core.
///
/// A read that fails or takes long is only a suspicion. A probe then decides, and is repeated until one succeeds.
struct Reachability: Sendable {
  enum Change: Equatable { case lost, regained }

  /// Longer than the agent takes to move its calls away from one silent server.
  private static let firstTimeout = TimeAmount.seconds(2)
  /// A held call backs off, so a new one finds a returning server sooner.
  private static let laterTimeout = TimeAmount.seconds(1)
  private static let pauseMin = TimeAmount.milliseconds(200)
  /// Each agent resumes its queries and streams when its own probe succeeds. This lets about 330 of them do so in a second.
  private static let pausePerNode = TimeAmount.milliseconds(3)
  private static let pauseMax = TimeAmount.seconds(30)

  /// Nil while the servers answer.
  private(set) var lostAt: NIODeadline?
  private var probeStart: NIODeadline?
  private var nextProbe = NIODeadline.distantPast
  private var isSuspected = false

  mutating func suspect() { isSuspected = true }

  /// - Returns: the timeout of a probe that has to be sent now; nil if none has.
  mutating func beginProbe(now: NIODeadline) -> TimeAmount? {
    guard isSuspected || lostAt != nil, probeStart == nil, now >= nextProbe else { return nil }
    probeStart = now
    return lostAt == nil ? Self.firstTimeout : Self.laterTimeout
  }

  /// - Parameter nodes: the size of the cluster.
  mutating func probeEnded(
    wasAnswered: Bool, nodes: Int, now: NIODeadline, using random: inout some RandomNumberGenerator
  ) -> Change? {
    let start = probeStart.take() ?? now
    isSuspected = false
    let pause = min(max(Self.pauseMin, Self.pausePerNode * nodes), Self.pauseMax).nanoseconds
    // Agents lose their servers at the same time, and must not return together.
    let shortest = wasAnswered || lostAt != nil ? pause * 9 / 10 : 0
    nextProbe = start + .nanoseconds(.random(in: shortest...pause, using: &random))
    if wasAnswered { return answered() }
    guard lostAt == nil else { return nil }
    lostAt = start
    return .lost
  }

  /// A server has answered a call.
  mutating func answered() -> Change? { lostAt.take() == nil ? nil : .regained }
}
