// Verifying leadership for consistent reads (the dissertation, section 6.4).

extension RaftCore {
  /// In nanoseconds: how long a round relies on the followers that completed the round before. It is several round trips
  /// within a datacenter, and the most that a follower's failure adds to a read.
  static let verificationPatience: UInt64 = 2_000_000

  mutating func verifyLeader(id request: UInt64, now: MonotonicInstant) {
    guard isLeader else {
      emit(.verificationFailed(ids: [request]))
      return
    }
    leadership?.verifyNext.append(request)
    startVerificationRound(now: now)
  }

  /// One round of heartbeats answers all requests that were waiting when it began.
  ///
  /// A busy leader runs thousands of rounds a second. It first asks only the followers that have just completed a round,
  /// because they form a quorum and nobody waits for the responses of the others.
  private mutating func startVerificationRound(now: MonotonicInstant) {
    guard let state = leadership, state.verifying.isEmpty, !state.verifyNext.isEmpty else { return }
    leadership?.round += 1
    leadership?.verifying = state.verifyNext
    leadership?.verifyNext = []
    let fastest = state.lastVerification.flatMap { now.since($0.at) < Self.verificationPatience ? $0.followers : nil }
    var unasked: [ServerID] = []
    for (position, progress) in state.progress.enumerated() where progress.server.suffrage == .voter {
      if fastest?.contains(progress.server.id) ?? true {
        sendHeartbeat(position, now: now, force: true)
      } else {
        unasked.append(progress.server.id)
      }
    }
    if !unasked.isEmpty { leadership?.unasked = (unasked, now + Self.verificationPatience) }
    concludeVerification(now: now)
  }

  /// Asks the other voters, once the followers that were asked first are late.
  mutating func widenVerificationIfDue(now: MonotonicInstant) {
    guard let unasked = leadership?.unasked, unasked.at <= now else { return }
    leadership?.unasked = nil
    for follower in unasked.followers {
      if let position = leadership?.position(of: follower) { sendHeartbeat(position, now: now, force: true) }
    }
  }

  mutating func concludeVerification(now: MonotonicInstant) {
    guard let leadership, !leadership.verifying.isEmpty else { return }
    let confirming = leadership.progress.compactMap {
      $0.isCounted && $0.ackedRound >= leadership.round ? $0.server.id : nil
    }
    guard confirming.count + (isVoter ? 1 : 0) >= membership.latest.quorum else { return }
    emit(.verified(ids: leadership.verifying))
    self.leadership?.verifying = []
    self.leadership?.unasked = nil
    self.leadership?.lastVerification = (confirming, now)
    startVerificationRound(now: now)
  }
}
