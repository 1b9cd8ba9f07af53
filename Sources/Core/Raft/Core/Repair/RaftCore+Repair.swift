import ProconsulPlantedBugs

// Repairing logs without a leader. A leader repairs a follower by ordinary replication, but none can be elected if every log that
// is long enough has a hole. So servers ask each other what they have, and fetch what makes their own log more up to date.

/// A server's search for entries. It lasts until there is a leader.
struct Repair: Sendable {
  /// When to ask the other servers again.
  var surveyAt: MonotonicInstant
  /// The latest answers.
  var inventories: [ServerID: LogInventory] = [:]
  /// Servers that run Consul or an earlier release. They salvage nothing, and vote by their log.
  var unsupported: Set<ServerID> = []
  var fetching: EntryRun?
  /// When to see whether the disk has taken the entries fetched so far.
  var resumeAt: MonotonicInstant?
  /// Whether all voters have answered, and none has anything that would help.
  var isExhausted = false
  /// The entries that no server had at the latest survey, and whether it was the same at the one before.
  var gap: (entries: ClosedRange<LogIndex>, isConfirmed: Bool)?

  var nextDeadline: MonotonicInstant { min(surveyAt, resumeAt ?? .never) }
}

extension RaftCore {
  /// Entries that may be committed and of which no intact copy exists. No leader can be elected without them.
  var lostEntries: ClosedRange<LogIndex>? { repair?.gap.flatMap { $0.isConfirmed ? $0.entries : nil } }

  var inventory: LogInventory {
    LogInventory(
      term: term, last: log.lastPosition, certain: hardState.loss?.certain ?? .start, runs: log.entryRuns + salvaged)
  }

  mutating func beginRepair(now: MonotonicInstant) {
    if repair == nil, leader == nil, !PlantedBug.noRepair.isActive { repair = Repair(surveyAt: now) }
  }

  private var suppliers: [RaftServer] {
    (membership.latest.servers + contacts.filter { membership.latest.server($0.id) == nil }).filter { $0.id != id }
  }

  mutating func receiveSurvey(from: RaftHeader, token: UInt64) {
    if leader == nil, contacts.count < RaftConfiguration.serverCountMax, !contacts.contains(where: { $0.id == from.id })
    {
      contacts.append(RaftServer(id: from.id, address: from.address))
    }
    emit(.reply(token: token, .survey(inventory)))
  }

  mutating func repairTimerFired(now: MonotonicInstant) {
    guard let due = repair?.nextDeadline, due <= now else { return }
    repair?.resumeAt = nil
    if let surveyAt = repair?.surveyAt, surveyAt <= now {
      noteGap()
      repair?.surveyAt = now + timing.election
      // The response is forgotten if it arrives while the disk fails.
      repair?.fetching = nil
      for server in suppliers {
        emit(.send(OutgoingRequest(to: server, term: term, body: .survey, context: .survey)))
      }
    }
    continueRepair(now: now)
  }

  mutating func receiveInventory(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID, now: MonotonicInstant
  ) {
    guard repair != nil else { return }
    repair?.inventories[peer] = nil
    repair?.unsupported.remove(peer)
    switch result {
    case .success(.survey(let inventory)) where inventory.runs.allSatisfy(\.isValid):
      repair?.inventories[peer] = inventory
      // It must not stand in a term that it has led before.
      if hardState.loss?.includesVotes == true, isNewer(inventory.term) {
        becomeFollower(term: inventory.term, now: now)
      }
    case .failure(.unsupported): repair?.unsupported.insert(peer)
    default: break
    }
    continueRepair(now: now)
  }

  mutating func receiveEntries(
    _ result: Result<RaftResponse, PeerFailure>, of run: EntryRun, from source: ServerID, now: MonotonicInstant
  ) {
    guard repair?.fetching == run else { return }
    repair?.fetching = nil
    if case .success(.fetch(let entries)) = result, fits(entries, run) {
      if run.term > term || role != .follower { becomeFollower(term: max(run.term, term), now: now) }
      if adopt(entries) {
        emit(.fetched(run.first...(run.first + UInt64(entries.count) - 1), from: source))
        return continueRepair(now: now)
      }
    }
    repair?.inventories[source] = nil
    if source != id { continueRepair(now: now) }
  }

  private func fits(_ entries: [LogEntry], _ run: EntryRun) -> Bool {
    !entries.isEmpty && run.first > commitIndex && log.term(at: run.first - 1) == run.previousTerm
      && zip(entries, run.first...).allSatisfy { $0.index == $1 && $0.term == run.term && $1 <= run.last }
  }

  private mutating func continueRepair(now: MonotonicInstant) {
    guard let state = repair, state.fetching == nil else { return }
    repair?.isExhausted = false
    guard log.durableIndex == log.lastIndex else {
      repair?.resumeAt = now + timing.commit / 10
      return
    }
    let servers = suppliers
    var offers = salvaged.map { RepairPlan.Offer(source: id, run: $0) }
    for server in servers {
      offers += state.inventories[server.id]?.runs.map { RepairPlan.Offer(source: server.id, run: $0) } ?? []
    }
    let voters = membership.latest.voters
    let answered = voters.count { $0.id == id || state.inventories[$0.id] != nil || state.unsupported.contains($0.id) }
    guard let plan = RepairPlan(log: log, commitIndex: commitIndex, offers: offers) else {
      repair?.isExhausted = answered == voters.count
      return concludeCandidacy(now: now)
    }
    // An entry that conflicts with those of a later term is void, unless a still later leader has kept it. Then this log may have
    // its only copy, and a majority knows of that leader.
    if plan.step.run.first <= log.lastIndex, answered < voters.count {
      guard answered >= membership.latest.quorum, plan.target >= neededPosition else { return }
    }
    repair?.fetching = plan.step.run
    let source = servers.first { $0.id == plan.step.source } ?? RaftServer(id: id, address: address)
    emit(.send(OutgoingRequest(to: source, term: term, body: .fetch(plan.step.run), context: .fetch(plan.step.run))))
  }

  private var inventories: [LogInventory] { [inventory] + (repair?.inventories.values.map { $0 } ?? []) }

  /// The least that the voters which have answered demand of a leader.
  private var neededPosition: LogPosition { inventories.map(\.certain).max() ?? .start }

  /// A server without a configuration knows no voters, so it has to hear from all its contacts.
  private func hasHeardFromAll(_ repair: Repair) -> Bool {
    guard repair.isExhausted, repair.unsupported.isEmpty else { return false }
    guard membership.latest.servers.isEmpty else { return true }
    return !suppliers.isEmpty && suppliers.allSatisfy { repair.inventories[$0.id] != nil }
  }

  /// Another server may still be fetching, so a gap counts only if it lasts.
  private mutating func noteGap() {
    guard let state = repair, hasHeardFromAll(state),
      let best = inventories.map(\.last).max(),
      let gap = RepairPlan.gap(
        after: best.index,
        upTo: max(knownCommitIndex, neededPosition > best ? max(neededPosition.index, best.index + 1) : 0),
        runs: inventories.flatMap(\.runs))
    else {
      repair?.gap = nil
      return
    }
    repair?.gap = (gap, state.gap?.entries == gap)
  }
}
