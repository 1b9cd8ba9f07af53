// The follower's side of replication (the paper, figure 2: AppendEntries and figure 13: InstallSnapshot).

extension RaftCore {
  mutating func receiveAppend(
    _ request: AppendEntriesRequest, from: RaftHeader, token: UInt64, now: MonotonicInstant
  ) {
    guard isCurrent(request.term) else { return emit(.reply(token: token, .appendEntries(appendRefusal))) }
    follow(from, term: request.term, now: now)
    learn(request.acknowledged, replacing: true, now: now)
    if let readmission = request.readmission, awaitsReadmission { readmit(readmission) }
    var response = appendRefusal
    guard isWellFormed(request) else { return emit(.reply(token: token, .appendEntries(response))) }
    if hasCommittedConflict(with: request) {
      // An unknown sender is not a newer leader of this cluster; it leads another cluster.
      let isMember = membership.latest.sender(of: from) != nil
      return emit(isMember ? .discardLog : .reply(token: token, .appendEntries(response)))
    }

    // Committed entries are identical everywhere, so a previous entry at or below the commit index always matches.
    guard request.previousIndex <= commitIndex || log.term(at: request.previousIndex) == request.previousTerm else {
      response.noRetryBackoff = true
      return emit(.reply(token: token, .appendEntries(response)))
    }
    guard adopt(request.entries) else { return emit(.reply(token: token, .appendEntries(response))) }

    let matched = request.previousIndex + UInt64(request.entries.count)
    let newCommit = min(request.leaderCommitIndex, matched)
    if newCommit > commitIndex { commit(through: newCommit, now: now) }
    lastContact = now
    if !request.isHeartbeat {
      let ownCommit = log.term(at: commitIndex) == term ? commitIndex : nil
      lag.heard(leaderCommit: request.leaderCommitIndex, ownCommit: ownCommit, now: now)
      if pendingReplies.isEmpty || keptUpAt == nil { noteKeptUp() }
      if !from.repairs { readmitIfCaughtUp(withCommit: request.leaderCommitIndex) }
    }
    response.success = true
    if matched <= log.durableIndex || request.isHeartbeat {
      emit(.reply(token: token, .appendEntries(response)))
    } else {
      pendingReplies.append((matched, token, response))
    }
  }

  /// The response to an append, before it has succeeded.
  var appendRefusal: AppendEntriesResponse {
    var response = AppendEntriesResponse(term: term, lastLog: log.lastIndex, success: false)
    response.isIncomplete = hardState.isIncomplete || isUntouched
    response.awaitsReadmission = awaitsReadmission || isUntouched
    return response
  }

  private mutating func follow(_ from: RaftHeader, term newTerm: Term, now: MonotonicInstant) {
    if newTerm > term || role != .follower { becomeFollower(term: newTerm, now: now) }
    leaderHeardAt = now
    let known = membership.latest.sender(of: from)
    setLeader(RaftServer(id: known?.id ?? from.id, address: from.address, suffrage: known?.suffrage ?? .voter))
  }

  private mutating func noteKeptUp() {
    guard let caughtUpAt = lag.caughtUpAt else { return }
    keptUpAt = max(keptUpAt ?? caughtUpAt, caughtUpAt)
  }

  /// Whether the leader's log conflicts with entries committed here. That only happens after an operator's restore: the leader
  /// installs the restored state first, and if it fails before anyone else has it, the cluster continues without that state.
  private func hasCommittedConflict(with request: AppendEntriesRequest) -> Bool {
    func differs(_ index: LogIndex, _ entryTerm: Term) -> Bool {
      guard index > 0, index <= commitIndex else { return false }
      // Terms never decrease in a log: no entry before a snapshot has a higher term than the snapshot.
      return log.term(at: index).map { $0 != entryTerm } ?? (entryTerm > log.baseTerm)
    }
    return differs(request.previousIndex, request.previousTerm)
      || request.entries.lazy.prefix { $0.index <= commitIndex }.contains { differs($0.index, $0.term) }
  }

  /// Checks that the entries have no gaps and that their terms never decrease.
  private func isWellFormed(_ request: AppendEntriesRequest) -> Bool {
    guard request.previousIndex < LogIndex.max / 2 else { return false }
    var index = request.previousIndex
    var entryTerm = request.previousTerm
    for entry in request.entries {
      index += 1
      guard entry.index == index, entry.term >= entryTerm, entry.term <= request.term else { return false }
      entryTerm = entry.term
    }
    return true
  }

  /// Appends new entries and truncates conflicting ones.
  /// - Returns: false, with nothing changed, if an entry cannot be decoded.
  mutating func adopt(_ entries: [LogEntry]) -> Bool {
    let isKnown = { [log, commitIndex] (entry: LogEntry) in
      entry.index <= commitIndex || log.term(at: entry.index) == entry.term
    }
    guard let position = entries.firstIndex(where: { !isKnown($0) }) else { return true }
    let new = entries[position...]
    var configurations: [(LogIndex, RaftConfiguration)] = []
    for entry in new where entry.kind == .configuration {
      guard let configuration = try? RaftConfiguration(decoding: entry.data) else { return false }
      configurations.append((entry.index, configuration))
    }
    let first = entries[position].index
    if first <= log.lastIndex {
      log.truncate(from: first)
      membership.truncate(from: first)
      emit(.truncate(from: first))
      rejectAppends(from: first)
    }
    guard first == log.lastIndex + 1, entries[position].term >= log.lastTerm else { return false }
    for entry in new { log.append(term: entry.term) }
    for (index, configuration) in configurations { membership.append(configuration, index: index) }
    emit(.append(Array(new)))
    if !configurations.isEmpty { emit(.membershipChanged) }
    return true
  }

  /// Rejects the pending appends whose entries were truncated.
  private mutating func rejectAppends(from index: LogIndex) {
    for pending in pendingReplies where pending.index >= index {
      var refusal = appendRefusal
      refusal.noRetryBackoff = true
      emit(.reply(token: pending.token, .appendEntries(refusal)))
    }
    pendingReplies.removeAll { $0.index >= index }
  }

  mutating func answerDurableAppends() {
    guard !pendingReplies.isEmpty else { return }
    for pending in pendingReplies where pending.index <= log.durableIndex {
      emit(.reply(token: pending.token, .appendEntries(pending.response)))
      noteKeptUp()
    }
    pendingReplies.removeAll { $0.index <= log.durableIndex }
  }

  // MARK: Snapshots

  mutating func receiveInstallSnapshot(
    _ request: InstallSnapshotRequest, from: RaftHeader, token: UInt64, now: MonotonicInstant
  ) {
    func answer(_ success: Bool) {
      emit(.reply(token: token, .installSnapshot(InstallSnapshotResponse(term: term, success: success))))
    }
    guard isCurrent(request.term), (1...2).contains(request.snapshotVersion), request.size >= 0 else {
      return answer(false)
    }
    follow(from, term: request.term, now: now)
    guard request.lastLogIndex > 0, request.lastLogIndex < LogIndex.max / 2, request.lastLogTerm <= request.term,
      request.configurationIndex <= request.lastLogIndex
    else { return answer(false) }
    lastContact = now
    // The log already contains everything in the snapshot.
    if request.lastLogIndex <= min(commitIndex, log.durableIndex) { return answer(true) }
    emit(.receiveSnapshot(request, token: token))
  }

  mutating func snapshotInstalled(_ request: InstallSnapshotRequest, now: MonotonicInstant) {
    // Appends that arrived in the meantime may have made the snapshot obsolete. If the leader changed, it may also be a
    // restored state that the cluster never committed.
    guard request.lastLogIndex > commitIndex, request.term == term else { return }
    if role == .follower { lastContact = now }
    rejectAppends(from: 0)
    log.reset(snapshotIndex: request.lastLogIndex, term: request.lastLogTerm)
    membership.reset(request.configuration, index: request.configurationIndex)
    commitIndex = request.lastLogIndex
    emit(.adoptSnapshot(index: request.lastLogIndex, term: request.lastLogTerm))
    emit(.reset(next: request.lastLogIndex + 1))
    emit(.membershipChanged)
  }

  mutating func snapshotTaken(index: LogIndex, term snapshotTerm: Term, compactThrough: LogIndex) {
    precondition(index <= commitIndex, "snapshots contain committed entries only")
    log.markSnapshot(index: index, term: snapshotTerm)
    compactLog(through: min(compactThrough, index))
  }

  mutating func compactLog(through index: LogIndex) {
    let through = min(index, commitIndex, log.durableIndex)
    guard through > log.baseIndex else { return }
    log.compact(through: through)
    emit(.compact(through: through))
  }

  // MARK: An operator's restore

  /// No archive of a real cluster has an index beyond this, and entries after the restore still need valid indexes.
  static let restorableIndexMax = LogIndex.max / 4

  /// Indexes never go back: entries after a restore have higher indexes than anything in the restored state or in the current
  /// log. So a client that has seen either history never mistakes new data for old.
  mutating func beginRestore(above highest: LogIndex) {
    guard highest <= Self.restorableIndexMax else {
      return emit(.refused(.restoreFailed("index \(highest) in the snapshot is out of range")))
    }
    if let obstacle = proposalObstacle { return emit(.refused(obstacle)) }
    guard mayChangeConfiguration else {
      return emit(.refused(.restoreFailed("a configuration change is in progress")))
    }
    let index = max(log.snapshotIndex, log.lastIndex, highest) + 1
    let reservedTerm = term
    leadership?.restore = (index, reservedTerm)
    emit(.restoreReserved(index: index, term: reservedTerm))
  }

  /// The index gap makes every follower request the snapshot.
  mutating func finishRestore(success: Bool, now: MonotonicInstant) {
    guard let restore = leadership?.restore, restore.term == term else {
      return emit(.refused(.leadershipLost))
    }
    leadership?.restore = nil
    guard success else { return }
    log.reset(snapshotIndex: restore.index, term: restore.term)
    membership.reset(membership.latest, index: membership.latestIndex)
    commitIndex = restore.index
    leadership?.termStart = restore.index + 1
    emit(.adoptSnapshot(index: restore.index, term: restore.term))
    emit(.reset(next: restore.index + 1))
    var progress = leadership?.progress ?? []
    for position in progress.indices {
      progress[position].restart(at: 1)
      progress[position].matchIndex = 0
    }
    leadership?.progress = progress
    appendOwn([LogEntry(index: 0, term: 0, kind: .noop)], now: now)
  }
}
