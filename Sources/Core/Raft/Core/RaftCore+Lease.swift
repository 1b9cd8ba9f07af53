// How long a server's knowledge of the leader stays valid without another step (the dissertation, section 6.4.1).

extension RaftCore {
  /// The send time of the newest requests that a quorum has answered; nil on followers. A sole voter is always its own
  /// quorum.
  var quorumContact: MonotonicInstant? {
    guard let leadership else { return nil }
    let needed = membership.latest.quorum - (isVoter ? 1 : 0)
    if needed <= 0 { return .never }
    let contacts = leadership.progress.lazy.filter(\.isCounted).map(\.lastContact)
    return contacts.filter { contact in contacts.count { $0 >= contact } >= needed }.max()
  }

  /// Until when the leader may answer from its own state. Followers wait at least a heartbeat timeout before they vote for
  /// another server, which is longer than the lease. They do not wait for one that was asked to take over.
  var leaseEnd: MonotonicInstant? {
    guard leadership?.transfer?.timeoutNowSent != true else { return nil }
    return quorumContact.map { $0 + timing.lease }
  }

  /// When `leader` expires without further contact: by then a step would have cleared it.
  var leaderKnownUntil: MonotonicInstant? {
    if isLeader { return quorumContact.map { $0 + timing.lease } }
    guard leader != nil else { return nil }
    return leaderHeardAt.map { $0 + timing.heartbeat + timing.heartbeat }
  }
}
