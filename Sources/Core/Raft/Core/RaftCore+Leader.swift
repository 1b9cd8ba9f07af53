// The leader: proposals, commits, the lease, leadership transfer, membership changes.

extension RaftCore {
  mutating func becomeLeader(now: MonotonicInstant) {
    role = .leader
    candidacy = nil
    electionDeadline = nil
    leadership = Leadership(
      progress: [], termStart: log.lastIndex + 1, leaseCheckAt: nil)
    // With its current address; the configuration may still have the previous one.
    setLeader(RaftServer(id: id, address: address, suffrage: membership.latest.server(id)?.suffrage ?? .voter))
    emit(.becameLeader(term: term))
    updateReplication(now: now)
    appendOwn([.termStart(after: log.lastTerm)], now: now)
    // Whatever this log lacks was never committed, or has no copy left.
    readmit(Readmission(lastIndex: log.lastIndex, commit: .start))
  }

  mutating func propose(_ entries: [LogEntry], now: MonotonicInstant) {
    if let obstacle = proposalObstacle {
      emit(.refused(obstacle))
      return
    }
    appendOwn(entries, now: now)
  }

  /// Assigns index and term to the entries and appends them. They are sent to followers while the local disk still writes.
  mutating func appendOwn(_ proposed: [LogEntry], now: MonotonicInstant) {
    var entries = proposed
    for position in entries.indices {
      log.append(term: term)
      entries[position].index = log.lastIndex
      entries[position].term = term
    }
    emit(.append(entries))
    replicateToAll(now: now)
  }

  mutating func logDurable(index: LogIndex, term entryTerm: Term, now: MonotonicInstant) {
    log.markDurable(index, term: entryTerm)
    answerDurableAppends()
    if isLeader { advanceCommit(now: now) }
  }

  /// Commits the highest entry of the current term that a quorum has stored, and everything before it (the paper, section
  /// 5.4.2).
  mutating func advanceCommit(now: MonotonicInstant) {
    guard let leadership else { return }
    let index = quorumIndex(leadership)
    guard index > commitIndex, index >= leadership.termStart else { return }
    commit(through: index, now: now)
    guard isLeader else { return }
    advanceTransfer(now: now)
  }

  /// The highest index stored by a majority of voters. The leader counts itself once its own write is durable.
  private func quorumIndex(_ leadership: Leadership) -> LogIndex {
    let configuration = membership.latest
    if leadership.progress.isEmpty { return isVoter ? log.durableIndex : 0 }
    var stored: [LogIndex] = isVoter ? [log.durableIndex] : []
    for progress in leadership.progress where progress.isCounted { stored.append(progress.matchIndex) }
    let quorum = configuration.quorum
    guard stored.count >= quorum else { return 0 }
    stored.sort(by: >)
    return stored[quorum - 1]
  }

  mutating func commit(through index: LogIndex, now: MonotonicInstant) {
    precondition(index <= log.lastIndex, "only entries that exist are committed")
    commitIndex = index
    emit(.commit(through: index))
    guard membership.commit(through: index) else { return }
    emit(.membershipChanged)
    // A leader that the committed configuration removed steps down here (the paper, section 6).
    if isLeader, !isVoter { return becomeFollower(term: term, now: now) }
    notifyRemovedServers(now: now)
  }

  // MARK: Timers

  mutating func leaderTimersFired(now: MonotonicInstant) {
    checkLease(now: now)
    guard isLeader else { return }
    leadership?.progress.removeAll { progress in progress.removal?.deadline.map { $0 <= now } ?? false }
    if let transfer = leadership?.transfer, transfer.deadline <= now {
      leadership?.transfer = nil
      emit(.transferFinished(.failure(.leadershipTransferTimedOut)))
    }
    widenVerificationIfDue(now: now)
    for position in 0..<(leadership?.progress.count ?? 0) {
      if let progress = leadership?.progress[position], progress.heartbeatAt <= now {
        sendHeartbeat(position, now: now, force: false)
      }
      if let retryAt = leadership?.progress[position].retryAt, retryAt <= now {
        leadership?.progress[position].retryAt = nil
        replicate(position, allowEmpty: true, now: now)
      } else if let progress = leadership?.progress[position], progress.idleAppendAt <= now {
        leadership?.progress[position].idleAppendAt = now + random.timeout(timing.commit)
        replicate(position, allowEmpty: true, now: now)
      }
    }
  }

  /// Steps down if no quorum responded within the lease (the dissertation, section 6.2).
  private mutating func checkLease(now: MonotonicInstant) {
    guard let leadership, let due = leadership.leaseCheckAt, due <= now else { return }
    var fresh = isVoter ? 1 : 0
    var largestAge: UInt64 = 0
    for progress in leadership.progress where progress.isCounted {
      let age = now.since(progress.lastContact)
      guard age <= timing.lease else { continue }
      fresh += 1
      largestAge = max(largestAge, age)
    }
    guard fresh >= membership.latest.quorum else {
      becomeFollower(term: term, now: now)
      return
    }
    self.leadership?.leaseCheckAt = now + max(timing.lease - largestAge, 10_000_000)
  }

  // MARK: Leadership transfer (the dissertation, section 3.10)

  mutating func beginTransfer(to target: ServerID?, now: MonotonicInstant) {
    guard let leadership else { return emit(.refused(.notLeader(leader: leader))) }
    if leadership.transfer != nil { return emit(.refused(.leadershipTransferInProgress)) }
    let voters = leadership.progress.filter { $0.server.suffrage == .voter }
    let chosen: ServerID
    if let target {
      guard voters.contains(where: { $0.server.id == target }) else {
        return emit(.refused(.invalidTransferTarget(target)))
      }
      chosen = target
    } else if let best = voters.filter({ !$0.isIncomplete && $0.answers(within: timing.lease, now: now) }).max(by: {
      ($0.matchIndex, $0.lastContact) < ($1.matchIndex, $1.lastContact)
    }) {
      chosen = best.server.id
    } else {
      return emit(.refused(.noTransferTarget))
    }
    self.leadership?.transfer = Leadership.Transfer(target: chosen, deadline: now + timing.election)
    if let position = leadership.position(of: chosen) { replicate(position, allowEmpty: false, now: now) }
    advanceTransfer(now: now)
  }

  /// Sends TimeoutNow once the target's log is up to date, all entries are committed, and no heartbeat could arrive
  /// after the message. An uncommitted write would be reported as failed, although the next leader commits it.
  mutating func advanceTransfer(now: MonotonicInstant) {
    guard let leadership, let transfer = leadership.transfer, !transfer.timeoutNowSent,
      let position = leadership.position(of: transfer.target)
    else { return }
    let progress = leadership.progress[position]
    guard progress.matchIndex == log.lastIndex, commitIndex == log.lastIndex, progress.heartbeatsInFlight == 0 else {
      return
    }
    self.leadership?.transfer?.timeoutNowSent = true
    emit(
      .send(OutgoingRequest(to: progress.server, term: term, body: .timeoutNow, context: .timeoutNow(term: term))))
  }

  // MARK: Membership (the dissertation, chapter 4)

  mutating func changeConfiguration(
    _ change: ConfigurationChange, expectedIndex: LogIndex?, appendedAt: WallTime, now: MonotonicInstant
  ) {
    if let obstacle = proposalObstacle { return emit(.refused(obstacle)) }
    if let expectedIndex, expectedIndex > 0, expectedIndex != membership.latestIndex {
      let stale = ConfigurationChangeError.changedSince(expected: expectedIndex, latest: membership.latestIndex)
      return emit(.refused(.configurationChange(stale)))
    }
    precondition(mayChangeConfiguration, "one change at a time: the caller waits for the previous one")
    do {
      let next = try membership.latest.applying(change)
      membership.append(next, index: log.lastIndex + 1)
      emit(.membershipChanged)
      updateReplication(now: now)
      // With no other voter left, no response would advance the commit index.
      concludeVerification(now: now)
      let entry = LogEntry(index: 0, term: 0, kind: .configuration, data: next.encoded(), appendedAt: appendedAt)
      appendOwn([entry], now: now)
    } catch {
      emit(.refused(.configurationChange(error)))
    }
  }

  /// Starts and stops replication to match the latest configuration.
  mutating func updateReplication(now: MonotonicInstant) {
    guard var state = leadership else { return }
    var known: [ServerID: Progress] = [:]
    for progress in state.progress { known[progress.server.id] = progress }
    let removed = removedServers(known, now: now)
    state.progress = membership.latest.servers.filter { $0.id != id }.map { server in
      // A server that was removed and added again may have lost its log.
      let former = known[server.id].flatMap { $0.removal == nil ? $0 : nil }
      var progress = former ?? Progress(server: server, nextIndex: log.lastIndex + 1, now: now)
      progress.server = server
      return progress
    }
    state.progress += removed
    let hasOtherVoters = state.progress.contains { $0.server.suffrage == .voter }
    state.leaseCheckAt = hasOtherVoters ? (state.leaseCheckAt ?? now + timing.lease) : nil
    leadership = state
  }

  /// Removed servers that still have to learn of their removal: those missing from the latest configuration, and earlier ones
  /// that have not acknowledged it yet.
  private func removedServers(_ known: [ServerID: Progress], now: MonotonicInstant) -> [Progress] {
    let latest = membership.latest
    var removed = leadership?.progress.filter { $0.isRemovalCommitted && latest.server($0.server.id) == nil } ?? []
    if membership.isCommitted { return removed }
    let through = membership.latestIndex
    for server in membership.committed.servers where server.id != id && latest.server(server.id) == nil {
      var progress = known[server.id] ?? Progress(server: server, nextIndex: through + 1, now: now)
      progress.removal = Progress.Removal(through: through)
      progress.replacement = nil
      // It no longer counts towards any quorum.
      progress.server.suffrage = .nonVoter
      removed.append(progress)
    }
    return removed
  }

  /// Once a removal is committed, sends the commit index to the removed servers for a limited time.
  private mutating func notifyRemovedServers(now: MonotonicInstant) {
    for position in 0..<(leadership?.progress.count ?? 0) {
      guard var progress = leadership?.progress[position], progress.removal != nil, !progress.isRemovalCommitted else {
        continue
      }
      progress.removal?.deadline = now + timing.election
      // Only responses to later requests show that it knows of the commit.
      progress.restart(at: progress.nextIndex)
      progress.retryAt = nil
      leadership?.progress[position] = progress
      replicate(position, allowEmpty: true, now: now)
    }
  }
}
