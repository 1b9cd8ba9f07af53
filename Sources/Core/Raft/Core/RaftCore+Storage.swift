// Behaviour while local storage rejects writes: the disk is full or faulty, or file descriptors ran out.

extension RaftCore {
  /// Whether this event may have to persist a term, a vote or a snapshot first. If that fails, the step is rolled back as if
  /// the event had never arrived. Raft allows that at any time: messages may be lost and timers late.
  func mayNeedStorage(_ event: RaftEvent) -> Bool {
    switch event {
    case .tick: !isLeader
    case .bootstrap, .abstain, .snapshotInstalled, .finishRestore(success: true): true
    // A commit may mark the log as complete, and that flag is stored in place of the vote.
    case .request(.appendEntries(let request), _, _): request.term > term || hardState.isIncomplete
    case .request(.installSnapshot(let request), _, _): request.term > term
    case .request(.requestVote, _, _), .request(.timeoutNow, _, _): true
    case .response(.success(let response), _, _): role == .candidate || response.term ?? 0 > term
    case .response(.failure, _, _): role == .candidate
    default: false
    }
  }

  /// A candidate must persist its term first: wait before trying again.
  mutating func postponeElection(now: MonotonicInstant) {
    if !isLeader { electionDeadline = now + random.timeout(timing.election) }
  }

  /// The response to a request that cannot be executed.
  func refusal(of request: RaftRequest) -> RaftResponse { .refusal(of: request, term: term, lastLog: log.lastIndex) }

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
    case .timeoutNow, .error: nil
    }
  }
}
