// The leader's side of a follower's loss.
//
// A follower that has forgotten its term would follow a deposed leader, and let it commit. So a leader does not count such a
// follower until it has made sure that it still leads. Then its log has all that the follower can have acknowledged.

extension RaftCore {
  /// Called for each response to an append or a heartbeat.
  mutating func noteLoss(
    _ result: Result<RaftResponse, PeerFailure>, at position: Int, sentAt: MonotonicInstant, now: MonotonicInstant
  ) {
    guard case .success(.appendEntries(let response)) = result,
      response.isIncomplete || leadership?.progress[position].isIncomplete == true
    else { return }
    if let since = leadership?.progress[position].awaitsReadmissionSince {
      guard !response.awaitsReadmission, sentAt > since else { return }
      leadership?.progress[position].awaitsReadmissionSince = nil
    } else if response.awaitsReadmission {
      leadership?.progress[position].awaitsReadmissionSince = now
      leadership?.progress[position].matchIndex = 0
      for other in 0..<(leadership?.progress.count ?? 0) { leadership?.progress[other].heartbeatAt = now + 1 }
    }
    leadership?.progress[position].isIncomplete = response.isIncomplete
  }

  /// Sends the readmissions that the latest response has made possible, without waiting for the next heartbeat.
  mutating func hastenReadmissions(now: MonotonicInstant) {
    for position in 0..<(leadership?.progress.count ?? 0) {
      guard let since = leadership?.progress[position].awaitsReadmissionSince,
        leadership?.progress[position].readmittedSince != since, isConfirmed(after: since)
      else { continue }
      leadership?.progress[position].readmittedSince = since
      leadership?.progress[position].heartbeatAt = now + 1
    }
  }

  /// What the next heartbeat tells this follower.
  func readmission(of progress: Progress) -> Readmission? {
    guard let since = progress.awaitsReadmissionSince, isConfirmed(after: since) else { return nil }
    return Readmission(
      lastIndex: log.lastIndex, commit: LogPosition(index: commitIndex, term: log.term(at: commitIndex) ?? 0))
  }

  /// Whether a quorum that remembers its terms, or else every voter, has followed this leader after that time.
  private func isConfirmed(after time: MonotonicInstant) -> Bool {
    let voters = leadership?.progress.filter { $0.server.suffrage == .voter } ?? []
    let following = voters.filter { $0.lastContact > time }
    return following.count == voters.count
      || following.count(where: \.isCounted) + (isVoter ? 1 : 0) >= membership.latest.quorum
  }

  /// What to tell a follower about the logs of all servers; empty if it knows, or has just been told.
  mutating func acknowledgedIndexes(for progress: inout Progress, now: MonotonicInstant) -> AcknowledgedIndexes {
    // A probe may be the first request after a restart.
    let isProbe = progress.mode == .probe
    guard isProbe || progress.reportAt <= now else { return [:] }
    progress.reportAt = now + timing.commit
    updateAcknowledgedIndexes()
    guard isProbe || progress.reported != acknowledged else { return [:] }
    progress.reported = acknowledged
    return acknowledged
  }

  private mutating func updateAcknowledgedIndexes() {
    // The commit index of a restore counts only once the followers have the entry after it.
    guard let leadership, commitIndex >= leadership.termStart else { return }
    var indexes = [id: min(log.durableIndex, commitIndex)]
    for progress in leadership.progress where progress.removal == nil {
      indexes[progress.server.id] = max(acknowledged[progress.server.id] ?? 0, min(progress.matchIndex, commitIndex))
    }
    acknowledged = indexes
  }
}
