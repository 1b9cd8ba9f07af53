// The leader's side of replication (the paper, section 5.3).

extension RaftCore {
  /// Heartbeats in flight per peer; more would only queue up on a slow connection.
  private static let heartbeatsInFlightMax = 4

  mutating func replicateToAll(now: MonotonicInstant) {
    for position in 0..<(leadership?.progress.count ?? 0) { replicate(position, allowEmpty: false, now: now) }
  }

  /// Sends what the follower is missing, as far as flow control allows.
  mutating func replicate(_ position: Int, allowEmpty: Bool, now: MonotonicInstant) {
    var allowEmpty = allowEmpty
    while let progress = leadership?.progress[position] {
      let depth = progress.mode == .pipeline ? settings.pipelineDepthMax : 1
      guard progress.mode != .snapshot, progress.retryAt == nil, progress.inFlight < depth else { return }
      if progress.replacement != nil, continueReplacement(position, now: now) { return }
      let end = min(log.lastIndex, progress.removal?.through ?? log.lastIndex)
      let hasEntries = progress.nextIndex <= end
      guard hasEntries || allowEmpty else { return }
      let previous = progress.nextIndex - 1
      guard previous >= log.baseIndex, let previousTerm = log.term(at: previous) else {
        return sendSnapshot(position, now: now)
      }
      let last = min(end, previous + UInt64(settings.appendEntriesMax))
      sendAppend(position, previous: previous, previousTerm: previousTerm, last: last, now: now)
      allowEmpty = false
    }
  }

  private mutating func sendAppend(
    _ position: Int, previous: LogIndex, previousTerm: Term, last: LogIndex, now: MonotonicInstant
  ) {
    guard var progress = leadership?.progress[position] else { return }
    let context = RequestContext.append(
      term: term, previous: previous, last: last, sequence: progress.sequence, sentAt: now)
    progress.inFlight += 1
    progress.idleAppendAt = now + random.timeout(timing.commit)
    if progress.mode == .pipeline { progress.nextIndex = last + 1 }
    let indexes = acknowledgedIndexes(for: &progress, now: now)
    leadership?.progress[position] = progress
    let body = OutgoingRequest.Body.append(
      previousTerm: previousTerm, first: previous + 1, last: last, commit: commitIndex, indexes)
    emit(.send(OutgoingRequest(to: progress.server, term: term, body: body, context: context)))
  }

  mutating func receiveAppendResponse(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID,
    sent: (term: Term, previous: LogIndex, last: LogIndex, sequence: UInt64), sentAt: MonotonicInstant,
    now: MonotonicInstant
  ) {
    if case .success(.appendEntries(let response)) = result, isNewer(response.term) {
      return stepDown(to: response.term, of: peer, now: now)
    }
    guard isLeader, sent.term == term, let position = leadership?.position(of: peer),
      let begunAt = leadership?.progress[position].begunAt, sentAt >= begunAt
    else { return }
    noteLoss(result, at: position, sentAt: sentAt, now: now)
    guard var progress = leadership?.progress[position] else { return }
    let isCurrent = sent.sequence == progress.sequence
    if isCurrent { progress.inFlight = max(0, progress.inFlight - 1) }
    switch result {
    case .success(.appendEntries(let response)) where response.success:
      progress.noteContact(sentAt: sentAt)
      progress.matchIndex = max(progress.matchIndex, sent.last)
      progress.failures = 0
      // A late reply counts too: the log may be compacted up to the entries that the reply confirms, and a leader with
      // a damaged state sends no snapshot.
      progress.nextIndex = max(progress.nextIndex, sent.last + 1)
      if isCurrent {
        if progress.mode == .probe { progress.mode = .pipeline }
        if progress.isRemovalCommitted, let removal = progress.removal, sent.last >= removal.through {
          leadership?.progress.remove(at: position)
          return
        }
      }
    case .success(.appendEntries(let response)):
      progress.noteContact(sentAt: sentAt)
      guard isCurrent else { break }
      progress.restart(at: min(sent.previous, response.lastLog &+ 1))
      // The follower may have lost entries.
      progress.matchIndex = min(progress.matchIndex, response.lastLog)
      if response.noRetryBackoff {
        progress.failures = 0
      } else {
        progress.failures += 1
        progress.retryAt = now + Progress.backoff(failures: progress.failures)
      }
    default:
      guard isCurrent else { break }
      // The reply to another request may have confirmed more in the meantime.
      progress.restart(at: max(sent.previous, progress.matchIndex) + 1)
      progress.failures += 1
      progress.retryAt = now + Progress.backoff(failures: progress.failures)
    }
    leadership?.progress[position] = progress
    advanceCommit(now: now)
    guard isLeader, let position = leadership?.position(of: peer) else { return }
    replicate(position, allowEmpty: false, now: now)
    advanceTransfer(now: now)
  }

  // MARK: Heartbeats

  mutating func sendHeartbeat(_ position: Int, now: MonotonicInstant, force: Bool) {
    guard var progress = leadership?.progress[position] else { return }
    // An unresponsive peer gets fewer heartbeats, but at least one per half heartbeat timeout.
    let period = random.timeout(timing.heartbeat / 10)
    let pause = progress.heartbeatFailures == 0 ? 0 : Progress.backoff(failures: progress.heartbeatFailures)
    progress.heartbeatAt = now + max(period, min(pause, timing.heartbeat / 2))
    // A heartbeat that reaches a Consul server while it stores its new term makes it a follower again.
    let isTakingOver = leadership?.transfer?.target == progress.server.id && progress.matchIndex == log.lastIndex
    if !isTakingOver, force || progress.heartbeatsInFlight < Self.heartbeatsInFlightMax {
      progress.heartbeatsInFlight += 1
      let round = leadership?.round ?? 0
      let context = RequestContext.heartbeat(term: term, round: round, sentAt: now)
      let body = OutgoingRequest.Body.heartbeat(readmission(of: progress))
      emit(.send(OutgoingRequest(to: progress.server, term: term, body: body, context: context)))
    }
    leadership?.progress[position] = progress
  }

  mutating func receiveHeartbeatResponse(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID, term sentTerm: Term, round: UInt64,
    sentAt: MonotonicInstant, now: MonotonicInstant
  ) {
    if case .success(.appendEntries(let response)) = result, isNewer(response.term) {
      return stepDown(to: response.term, of: peer, now: now)
    }
    guard isLeader, sentTerm == term, let position = leadership?.position(of: peer) else { return }
    noteLoss(result, at: position, sentAt: sentAt, now: now)
    guard var progress = leadership?.progress[position] else { return }
    progress.heartbeatsInFlight = max(0, progress.heartbeatsInFlight - 1)
    if case .success(.appendEntries(let response)) = result, response.success {
      progress.noteContact(sentAt: sentAt)
      progress.ackedRound = max(progress.ackedRound, round)
      // The peer is reachable again, so cut short its back-off, which can last ten seconds.
      if progress.heartbeatFailures > 0, progress.retryAt != nil { progress.retryAt = now }
      progress.heartbeatFailures = 0
    } else {
      progress.heartbeatFailures += 1
    }
    leadership?.progress[position] = progress
    hastenReadmissions(now: now)
    concludeVerification(now: now)
    advanceTransfer(now: now)
  }

  // MARK: Snapshots for followers that are too far behind (the paper, section 7)

  mutating func sendSnapshot(_ position: Int, now: MonotonicInstant) {
    // A removed server that needs a snapshot is not notified.
    guard var progress = leadership?.progress[position], progress.removal == nil else { return }
    guard log.snapshotIndex > 0, log.snapshotIndex >= log.baseIndex else {
      progress.retryAt = now + timing.commit
      leadership?.progress[position] = progress
      emit(.snapshotNeeded)
      return
    }
    progress.restart(at: progress.nextIndex)
    progress.mode = .snapshot
    leadership?.progress[position] = progress
    let context = RequestContext.snapshot(term: term, index: log.snapshotIndex)
    emit(.send(OutgoingRequest(to: progress.server, term: term, body: .snapshot, context: context)))
  }

  mutating func receiveSnapshotResponse(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID, term sentTerm: Term, index: LogIndex,
    now: MonotonicInstant
  ) {
    if case .success(.installSnapshot(let response)) = result, isNewer(response.term) {
      return stepDown(to: response.term, of: peer, now: now)
    }
    guard isLeader, sentTerm == term, let position = leadership?.position(of: peer),
      var progress = leadership?.progress[position], progress.mode == .snapshot
    else { return }
    progress.replacement = nil
    var isInstalled = false
    if case .success(.installSnapshot(let response)) = result, response.success {
      // The response does not name its sender. The response to the next append tells what the follower has.
      isInstalled = true
      progress.failures = 0
      progress.restart(at: index + 1)
    } else {
      progress.failures += 1
      progress.restart(at: progress.nextIndex)
      progress.retryAt = now + Progress.backoff(failures: progress.failures)
    }
    leadership?.progress[position] = progress
    replicate(position, allowEmpty: isInstalled, now: now)
  }
}
