import ProconsulSystem
import Model
import NIOCore
import ProconsulKernel

/// Decides whether a server of the agent's own cluster is reachable. A pure core.
///
/// A failed or slow read only raises a suspicion. A survey of all servers then decides, and is repeated until a server
/// responds.
struct Reachability: Sendable {
  private static let pauseMin = TimeAmount.milliseconds(200)
  /// The pause between surveys, per node in the cluster. Each agent resumes its queries and streams when its own survey
  /// succeeds, so about 330 agents resume per second.
  private static let pausePerNode = TimeAmount.milliseconds(3)
  private static let pauseMax = TimeAmount.seconds(30)
  /// The time that streams need to deliver the changes that the agent has synced.
  private static let settlingTime = TimeAmount.seconds(2)
  /// The longest that recovery can last, because some agents' registrations never stop changing or are never accepted.
  private static let recoveryMax = TimeAmount.minutes(2)

  /// The cluster that the archived answers are from; "" if it is not known.
  var clusterID = ""
  var isSuspected = false
  /// When the servers became unreachable; nil while they respond.
  private(set) var lostAt: NIODeadline?
  /// Whether the servers that answer belong to another cluster.
  private(set) var isReplaced = false
  private(set) var recovery: (start: NIODeadline, unsettledAt: NIODeadline)?
  private var surveyStart: NIODeadline?
  private var nextSurvey = NIODeadline.distantPast

  func contact(now: NIODeadline) -> ServerContact {
    guard let lostAt else { return recovery == nil ? .steady : .recovering }
    return now - lostAt < LastGood.patience ? .interrupted : .outage
  }

  /// - Parameter isUrgent: whether a request waits for the survey.
  /// - Returns: whether a survey has to begin now.
  mutating func beginSurvey(isUrgent: Bool, now: NIODeadline) -> Bool {
    guard surveyStart == nil, isUrgent || ((isSuspected || lostAt != nil) && now >= nextSurvey) else { return false }
    surveyStart = now
    return true
  }

  /// - Parameters:
  ///   - found: nil if no server responded.
  ///   - hasAnswers: whether the agent keeps answers that it would lose by accepting another cluster.
  ///   - nodes: the number of nodes in the cluster.
  mutating func surveyEnded(
    _ found: ClusterIdentity?, hasAnswers: Bool, nodes: Int, now: NIODeadline,
    using random: inout some RandomNumberGenerator
  ) {
    checkInvariant(surveyStart != nil)
    let start = surveyStart.take() ?? now
    isSuspected = found?.id == ClusterIdentity.undecided
    let pause = min(max(Self.pauseMin, Self.pausePerNode * nodes), Self.pauseMax).nanoseconds
    // All agents lose their servers at the same time, and must not all reconnect at the same time.
    let shortest = found != nil || lostAt != nil ? pause * 9 / 10 : 0
    nextSurvey = start + .nanoseconds(.random(in: shortest...pause, using: &random))
    isReplaced =
      found.map { hasAnswers && !$0.isAccepted && !clusterID.isEmpty && !["", clusterID].contains($0.id) } ?? false
    guard let found, !isReplaced else {
      lostAt = lostAt ?? start
      return
    }
    if !found.id.isEmpty { clusterID = isSuspected ? "" : found.id }
    if lostAt.take() != nil, hasAnswers { recovery = (start: now, unsettledAt: now) }
  }

  /// - Parameter isSettled: whether the catalog has the agent's registrations, and they have not changed since the last
  ///   call.
  mutating func followRecovery(isLeaderless: Bool, isSettled: Bool, now: NIODeadline) {
    if isLeaderless { recovery = (start: now, unsettledAt: now) }
    if !isSettled { recovery?.unsettledAt = now }
    guard let (start, unsettledAt) = recovery else { return }
    if now - unsettledAt >= Self.settlingTime || now - start >= Self.recoveryMax { recovery = nil }
  }
}
