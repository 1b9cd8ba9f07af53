// Behaviour while local storage rejects writes: the disk is full or faulty, or file descriptors ran out.

extension RaftCore {
  /// Whether this event may have to persist a term, a vote or a snapshot first. If that fails, the step is rolled back as if
  /// the event had never arrived. Raft allows that at any time: messages may be lost and timers late.
  func mayNeedStorage(_ event: RaftEvent) -> Bool {
    switch event {
    case .tick: !isLeader
    case .bootstrap, .abstain, .endLoss, .snapshotInstalled, .finishRestore(success: true): true
    // It may reveal a loss, or bound one.
    case .request(.appendEntries(let request), _, _):
      request.term > term || hardState.isIncomplete || request.acknowledged[id] ?? 0 > log.lastIndex
    case .request(.installSnapshot(let request), _, _): request.term > term
    case .request(.requestVote, _, _), .request(.requestPreVote, _, _), .request(.timeoutNow, _, _): true
    case .response(_, _, .survey), .response(_, _, .fetch), .response(_, _, .vote), .response(_, _, .preVote): true
    case .response(.success(let response), _, _): response.term ?? 0 > term
    default: false
    }
  }

  /// A candidate must persist its term first: wait before trying again.
  mutating func postponeElection(now: MonotonicInstant) {
    guard !isLeader else { return }
    electionDeadline = now + random.timeout(timing.election)
    repair?.surveyAt = now + timing.election
    repair?.resumeAt = nil
  }

  /// The response to a request that cannot be executed.
  func refusal(of request: RaftRequest) -> RaftResponse {
    guard case .appendEntries = request else { return .refusal(of: request, term: term, lastLog: log.lastIndex) }
    return .appendEntries(appendRefusal)
  }

  /// The log has no room for the entries from `index` on. A follower responds once it has. A leader without peers withdraws
  /// them: nobody else has seen them, so their indexes can be reused. The noop of its term stays, and so does a configuration,
  /// since entries before it may have been sent out. Any other leader steps down in favour of a server that can write.
  mutating func logRefused(from index: LogIndex, now: MonotonicInstant) {
    guard let leadership else { return }
    if leadership.isAlone {
      guard index > max(leadership.termStart, membership.latestIndex, log.durableIndex) else { return }
      log.truncate(from: index)
      emit(.withdraw(from: index))
    } else if leadership.transfer == nil {
      beginTransfer(to: nil, now: now)
    }
  }
}

extension RaftResponse {
  /// The responder's term, if the response has one.
  fileprivate var term: Term? {
    switch self {
    case .appendEntries(let response): response.term
    case .requestVote(let response), .requestPreVote(let response): response.term
    case .installSnapshot(let response): response.term
    case .timeoutNow, .survey, .fetch, .error: nil
    }
  }
}
