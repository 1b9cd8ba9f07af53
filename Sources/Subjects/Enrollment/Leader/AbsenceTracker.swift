import Model

/// Decides when ephemeral machines are forgotten. It performs no I/O, and knows only what one leader has observed.
struct AbsenceTracker {
  /// What gossip and the state say about an ephemeral machine in one round.
  struct Observation {
    enum Presence { case alive, left, missing }

    var id: String
    var presence: Presence
    var forgetAfter: Duration
    /// Whether its join token could enroll it again.
    var canReturn: Bool
  }

  /// How long a machine that has left is kept, so that the news has spread and a restart changes nothing.
  static let leaveTime = Duration.seconds(3)
  /// After a longer pause between two rounds, this server was not running or not in touch.
  static let pauseMax = Duration.seconds(15)
  /// How long a call shows that client agents can reach the servers. Waiting machines call more often.
  static let callValidity = Duration.seconds(20)

  /// By machine ID. After an outage this lies in the future, since agents need time to find the servers again.
  private var lastSeen: [String: ContinuousClock.Instant] = [:]
  /// These stay overdue until they are seen again, because pruning a member erases the fact that it left.
  private var overdueIDs: Set<String> = []
  private var lastRound: ContinuousClock.Instant?
  private var lastCall: ContinuousClock.Instant?

  /// Notes that a client agent has called with its own secret or with a valid join token.
  mutating func noteCall(by id: String, at now: ContinuousClock.Instant) {
    lastCall = now
    lastSeen[id] = now
    overdueIDs.remove(id)
  }

  /// - Parameter hasLiveClients: whether gossip reports any client agent as alive.
  /// - Returns: the IDs of the machines to forget.
  mutating func overdue(among machines: [Observation], hasLiveClients: Bool, at now: ContinuousClock.Instant) -> Set<
    String
  > {
    let wasAway = exchange(&lastRound, with: now).map { now - $0 > Self.pauseMax } ?? true
    let isInTouch = hasLiveClients || lastCall.map { now - $0 < Self.callValidity } == true
    let mayBeCutOff = !isInTouch && machines.count { $0.presence == .missing && !overdueIDs.contains($0.id) } > 1
    // This exceeds the longest pause between an agent's attempts to reach the servers.
    let reconnected = now + .seconds(10 + machines.count / 50)
    var seen: [String: ContinuousClock.Instant] = [:]
    var overdue: Set<String> = []
    for machine in machines {
      var last = machine.presence == .alive ? now : lastSeen[machine.id] ?? now
      if machine.presence == .missing, wasAway || (mayBeCutOff && !machine.canReturn) { last = reconnected }
      seen[machine.id] = last
      let patience = machine.presence == .left ? Self.leaveTime : machine.forgetAfter
      if machine.presence != .alive, now - last >= patience || overdueIDs.contains(machine.id) {
        overdue.insert(machine.id)
      }
    }
    lastSeen = seen
    overdueIDs = overdue
    return overdue
  }
}
