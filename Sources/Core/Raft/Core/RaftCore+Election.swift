// Elections (the paper, section 5.2; pre-vote: the dissertation, section 9.6).

extension RaftCore {
  mutating func heartbeatTimerFired(now: MonotonicInstant) {
    guard let deadline = electionDeadline, deadline <= now else { return }
    if let lastContact, now.since(lastContact) < timing.heartbeat {
      electionDeadline = lastContact + random.timeout(timing.heartbeat)
      if let next = electionDeadline, next <= now { electionDeadline = now + timing.heartbeat }
      return
    }
    setLeader(nil)
    if hardState.isIncomplete || lacksEntries { beginRepair(now: now) }
    guard mayBecomeCandidate else {
      // Without a configuration, or as a non-voter, wait for a leader to make contact.
      electionDeadline = now + random.timeout(timing.heartbeat)
      return
    }
    becomeCandidate(isTransfer: false, now: now)
  }

  mutating func electionTimerFired(now: MonotonicInstant) {
    guard let deadline = electionDeadline, deadline <= now else { return }
    guard !isHeldBack else { return becomeFollower(term: term, now: now) }
    becomeCandidate(isTransfer: false, now: now)
  }

  /// A lost connection to the leader counts as a missed heartbeat. Voters that still hear from the leader refuse the pre-vote,
  /// so a single broken connection does no harm.
  mutating func connectionLost(_ peer: ServerID, now: MonotonicInstant) {
    guard role == .follower, leader?.id == peer, mayBecomeCandidate, settings.preVote else { return }
    setLeader(nil)
    lastContact = nil
    // A random fraction of the timeout keeps the remaining servers from starting elections at the same moment.
    electionDeadline = now + UInt64.random(in: 0...max(timing.heartbeat / 10, 1), using: &random)
  }

  /// A voter whose removal is not known to be committed may still become a candidate: its log may be the only one complete
  /// enough to win (the dissertation, section 4.2.2). Its own vote does not count then.
  private var mayBecomeCandidate: Bool {
    !isHeldBack && (isVoter || (!membership.isCommitted && membership.committed.isVoter(id)))
  }

  private func candidacy(_ phase: Candidacy.Phase, term: Term, isTransfer: Bool) -> Candidacy {
    var candidacy = Candidacy(phase: phase, term: term, isTransfer: isTransfer)
    if isVoter { candidacy.count(ballot(for: log.lastPosition), of: id) }
    return candidacy
  }

  mutating func becomeCandidate(isTransfer: Bool, now: MonotonicInstant) {
    role = .candidate
    setLeader(nil)
    electionDeadline = now + random.timeout(timing.election)
    if settings.preVote && !isTransfer {
      candidacy = candidacy(.preVote, term: term + 1, isTransfer: false)
      var request = RequestPreVoteRequest(term: term + 1, lastLogIndex: log.lastIndex, lastLogTerm: log.lastTerm)
      request.acknowledged = acknowledged
      sendToOtherVoters(.preVote(request), context: .preVote(term: term + 1))
      concludeCandidacy(now: now)
    } else {
      beginElection(isTransfer: isTransfer, now: now)
    }
  }

  private mutating func beginElection(isTransfer: Bool, now: MonotonicInstant) {
    let skipped = mayHaveForgottenTerms ? Term.random(in: Self.skippedTerms, using: &random) : 0
    hardState = HardState(term: term + 1 + skipped, votedFor: id, loss: hardState.loss)
    candidacy = candidacy(.vote, term: term, isTransfer: isTransfer)
    electionDeadline = now + random.timeout(timing.election)
    var request = RequestVoteRequest(
      term: term, lastLogIndex: log.lastIndex, lastLogTerm: log.lastTerm, leadershipTransfer: isTransfer)
    request.acknowledged = acknowledged
    sendToOtherVoters(.vote(request), context: .vote(term: term))
    concludeCandidacy(now: now)
  }

  private mutating func sendToOtherVoters(_ body: OutgoingRequest.Body, context: RequestContext) {
    for server in membership.latest.servers where server.suffrage == .voter && server.id != id {
      emit(.send(OutgoingRequest(to: server, term: term, body: body, context: context)))
    }
  }

  mutating func concludeCandidacy(now: MonotonicInstant) {
    guard let candidacy else { return }
    switch candidacy.phase {
    case .preVote where hasWon(candidacy): beginElection(isTransfer: false, now: now)
    case .vote where hasWon(candidacy):
      if needsConsent { emit(.electedByConsent) }
      becomeLeader(now: now)
    // Other voters still hear from the leader, or have not noticed its failure yet.
    case .preVote where isLost(candidacy): retrySoon(within: timing.election / 4...timing.election / 2, now: now)
    case .vote where isLost(candidacy): retrySoon(within: timing.election / 20...timing.election / 4, now: now)
    default: break
    }
  }

  /// Whether so many voters refused or are unreachable that the rest cannot form a majority. With one of three servers down,
  /// the remaining two may have split the vote.
  private func isLost(_ candidacy: Candidacy) -> Bool {
    !candidacy.refused.isEmpty
      && candidacy.refused.count + candidacy.yielded.count > membership.latest.voters.count - membership.latest.quorum
  }

  /// Retries without waiting for the rest of the election timeout. The random delay separates candidates that split the vote.
  private mutating func retrySoon(within pause: ClosedRange<UInt64>, now: MonotonicInstant) {
    let retryAt = now + UInt64.random(in: pause, using: &random)
    electionDeadline = electionDeadline.map { min($0, retryAt) } ?? retryAt
  }

  mutating func receivePreVoteResponse(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID, term asked: Term, now: MonotonicInstant
  ) {
    guard role == .candidate, candidacy?.phase == .preVote, candidacy?.term == asked else { return }
    switch result {
    case .success(.requestPreVote(let response)):
      if response.term > asked, isNewer(response.term) { becomeFollower(term: response.term, now: now) }
      count(response, of: peer, now: now)
    // A server that does not support pre-votes counts as granting one.
    case .failure(.unsupported): candidacy?.count(.granted, of: peer)
    case .failure: candidacy?.count(.refused, of: peer)
    default: return
    }
    concludeCandidacy(now: now)
  }

  mutating func receiveVoteResponse(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID, term asked: Term, now: MonotonicInstant
  ) {
    if case .success(.requestVote(let response)) = result, isNewer(response.term) {
      return becomeFollower(term: response.term, now: now)
    }
    guard role == .candidate, candidacy?.phase == .vote, candidacy?.term == asked, asked == term else { return }
    switch result {
    case .success(.requestVote(let response)): count(response, of: peer, now: now)
    case .failure: candidacy?.count(.refused, of: peer)
    default: return
    }
    concludeCandidacy(now: now)
  }

  private mutating func count(_ response: VoteResponse, of peer: ServerID, now: MonotonicInstant) {
    candidacy?.count(response.ballot, of: peer)
    learn(response.acknowledged, replacing: false, now: now)
    if response.isIncomplete { beginRepair(now: now) }
    if role == .candidate, lacksEntries, isHeldBack { becomeFollower(term: term, now: now) }
  }

  mutating func receiveVoteRequest(
    _ request: RequestVoteRequest, from: RaftHeader, token: UInt64, now: MonotonicInstant
  ) {
    func answer(_ ballot: Ballot) { emit(.reply(token: token, .requestVote(response(ballot, term: term)))) }
    let position = LogPosition(index: request.lastLogIndex, term: request.lastLogTerm)
    guard mayRequestVote(from, position) else { return answer(.refused) }
    if hearsAnotherLeader(than: from), !request.leadershipTransfer { return answer(.refused) }
    guard isCurrent(request.term) else { return answer(.refused) }
    let isFounding = foundsCluster(from, at: position)
    if request.term > term { becomeFollower(term: request.term, now: now) }
    if isFounding { hardState.loss = nil }
    guard isEligible(from, position) else { return answer(.refused) }
    learn(request.acknowledged, replacing: false, now: now)
    // One vote per term; a repeated request from the same candidate gets the same response.
    guard hardState.votedFor ?? from.candidate == from.candidate else { return answer(.refused) }
    let ballot = ballot(for: position)
    if ballot != .refused {
      hardState.votedFor = from.candidate
      lastContact = now
    }
    answer(ballot)
  }

  mutating func receivePreVoteRequest(
    _ request: RequestPreVoteRequest, from: RaftHeader, token: UInt64, now: MonotonicInstant
  ) {
    let position = LogPosition(index: request.lastLogIndex, term: request.lastLogTerm)
    var answer = Ballot.refused
    if mayRequestVote(from, position), !hearsAnotherLeader(than: from), isEligible(from, position) {
      learn(request.acknowledged, replacing: false, now: now)
      if isCurrent(request.term) { answer = foundsCluster(from, at: position) ? .granted : ballot(for: position) }
    }
    emit(.reply(token: token, .requestPreVote(response(answer, term: max(term, request.term)))))
  }

  private func response(_ ballot: Ballot, term: Term) -> VoteResponse {
    var response = VoteResponse(term: term, granted: false)
    response.ballot = ballot
    response.isIncomplete = hardState.isIncomplete || ballot == .yielded
    response.acknowledged = acknowledged
    return response
  }

  private func hearsAnotherLeader(than peer: RaftHeader) -> Bool {
    guard let leader else { return false }
    return peer.id.isEmpty ? leader.address != peer.address : leader.id != peer.id
  }

  /// Ignores servers that were removed and may not know it yet. A server whose log is ahead may be a member through an entry
  /// that is missing here, and may need this vote to win (the dissertation, section 4.1: servers process requests regardless of
  /// their own configuration).
  private func mayRequestVote(_ peer: RaftHeader, _ position: LogPosition) -> Bool {
    let latest = membership.latest
    return peer.id.isEmpty || latest.servers.isEmpty || latest.server(peer.id) != nil || position > log.lastPosition
  }

  private func isEligible(_ peer: RaftHeader, _ position: LogPosition) -> Bool {
    let latest = membership.latest
    return peer.id.isEmpty || latest.servers.isEmpty || latest.isVoter(peer.id) || position > log.lastPosition
  }

  mutating func receiveTimeoutNow(token: UInt64, now: MonotonicInstant) {
    emit(.reply(token: token, .timeoutNow))
    guard isVoter, role != .leader, !hardState.isIncomplete else { return }
    becomeCandidate(isTransfer: true, now: now)
  }
}
