// Executes the effects of the core.

import Logging

extension Replica {
  func perform(_ effect: RaftEffect) {
    switch effect {
    case .persist, .adoptSnapshot: break  // Already executed.
    case .append(let entries):
      cache.append(entries, completions: completionsOfProposal)
      completionsOfProposal = []
      logQueue.append(.append(entries[...]))
    case .truncate(let index):
      discardCache(from: index)
      logQueue.append(.truncate(from: index, previousTerm: core.log.term(at: index - 1) ?? 0))
    case .withdraw(let index): withdraw(from: index)
    case .reset(let next):
      discardCache(from: 1)
      submittedIndex = next - 1
      logQueue.append(.reset(next: next, previousTerm: core.log.baseTerm))
    case .compact(let through): logQueue.append(.compact(through: through))
    case .send(let request): send(request)
    case .reply(let token, let response): emit(.reply(token: token, response))
    case .receiveSnapshot(let request, let token): receiveSnapshot(request, token: token)
    case .commit, .leaderChanged, .membershipChanged: break
    case .becameLeader(let term):
      options.logger.info("becoming leader, entering leader state", metadata: ["term": "\(term)"])
      leadershipNotice = (core.log.lastIndex, term)
    case .lostLeadership(let term): lostLeadership(term: term)
    case .verified(let ids):
      let index = max(core.commitIndex, core.leadership?.termStart ?? 0)
      for id in ids {
        if let completion = verifications.removeValue(forKey: id) { confirmed.append((index, completion)) }
      }
    case .verificationFailed(let ids):
      let error = RaftError.notLeader(leader: core.leader)
      let failed = ids.compactMap { verifications.removeValue(forKey: $0) }
      emit(.call { for completion in failed { completion(.failure(error)) } })
    case .transferFinished(let result):
      if let completion = transferCompletion { emit(.call { completion(result) }) }
      transferCompletion = nil
    case .snapshotNeeded: snapshotNeeded()
    case .restoreReserved: break
    case .discardLog: discardLog()
    case .supply(let run, let token): emit(.reply(token: token, supply(run)))
    case .fetched(let entries, let source):
      let origin = source == options.id ? "its own damaged log" : source
      options.logger.info("fetched \(entries.entriesText)", metadata: ["from": "\(origin)"])
    case .electedByConsent:
      options.logger.warning(
        """
        most voters have lost some of their state, so the cluster continues with all that is left; a write that only they \
        had would be gone
        """, metadata: ["last_index": "\(core.log.lastIndex - 1)"])
    case .rolledBack(let index):
      options.logger.error(
        "this server once had a longer log: its data directory is an old copy. It does not vote until it has caught up",
        metadata: ["last_index": "\(core.log.lastIndex)", "former_index": "\(index)"])
    case .refused(let error): refusal = error
    }
  }

  /// The state is saved first. If the other servers have lost entries in a way that they could not notice, it is the last copy.
  private func discardLog() {
    let position = SnapshotPosition(
      index: core.commitIndex, term: core.term, configuration: core.membership.committed,
      configurationIndex: core.membership.committedIndex)
    do { try machine.keepDamagedState(replacedBy: position) } catch { return fail(.stateMachine("\(error)")) }
    do throws(StorageError) {
      try storage.term.store(HardState(term: core.term, votedFor: HardState.discardsLog))
      fail(.restoreAbandoned)
    } catch {
      fail(.storage(error))
    }
  }

  /// Drops cached entries and fails their proposals. One message can depose a leader, replace its entries and raise its
  /// commit index beyond them. `lostLeadership` would then mistake those proposals for committed ones.
  private func discardCache(from index: LogIndex) {
    let completions = cache.truncate(from: index)
    if !completions.isEmpty { emit(.fail(completions, .leadershipLost)) }
  }

  func lostLeadership(term: Term) {
    options.logger.info("lost leadership, entering follower state", metadata: ["term": "\(term)"])
    emit(.fail(cache.takeCompletions(after: core.commitIndex), .leadershipLost))
    let error = RaftError.leadershipLost
    let waiting = confirmed.map { $0.completion }
    confirmed = []
    if !waiting.isEmpty { emit(.call { for completion in waiting { completion(.failure(error)) } }) }
    leadershipNotice = nil
    if reportedLeader {
      reportedLeader = false
      emit(.leadership(.lost(term: term)))
    }
    leadershipLostDuringRestore()
  }

  func send(_ request: OutgoingRequest) {
    let message: RaftRequest
    switch request.body {
    case .heartbeat(let readmission):
      var heartbeat = AppendEntriesRequest(term: request.term)
      heartbeat.readmission = readmission
      message = .appendEntries(heartbeat)
    case .append(let previousTerm, let first, let last, let commit, let acknowledged):
      do throws(StorageError) {
        var append = AppendEntriesRequest(
          term: request.term, previousIndex: first - 1, previousTerm: previousTerm,
          entries: last < first ? [] : try load(first: first, last: last), leaderCommitIndex: commit)
        append.acknowledged = acknowledged
        message = .appendEntries(append)
      } catch {
        guard error.isDamage else { return fail(.storage(error)) }
        // The follower gets a snapshot instead, once that has replaced the damaged entries.
        if scrubbing.mendAt == nil { mendSoon() }
        return post(.response(.failure(.unreachable(error.description)), from: request.to.id, request.context))
      }
    case .survey: message = .survey
    case .fetch(let run) where request.to.id == options.id:
      return post(.response(.success(supply(run)), from: options.id, request.context))
    case .fetch(let run): message = .fetch(run)
    case .vote(let vote): message = .requestVote(vote)
    case .preVote(let vote): message = .requestPreVote(vote)
    case .timeoutNow: message = .timeoutNow
    case .snapshot: return sendSnapshot(request)
    }
    emit(.request(message, to: request.to, request.context))
  }

  /// Reads entries from the cache if possible, else from storage.
  ///
  /// - Parameter bytesMax: no further entries are read once there are so many bytes.
  func load(first: LogIndex, last: LogIndex, bytesMax: Int? = nil) throws(StorageError) -> [LogEntry] {
    var entries: [LogEntry] = []
    if bytesMax == nil { entries.reserveCapacity(Int(last - first) + 1) }
    var budget = bytesMax ?? .max
    var next = first
    while next <= last, budget > 0 {
      var found = cache.entries(first: next, last: last)
      if found.isEmpty {
        let end = min(last, cache.firstIndex.map { $0 > next ? $0 - 1 : last } ?? last)
        found = try storage.log.entries(first: next, last: end, bytesMax: budget)[...]
      }
      guard let reached = found.last?.index, reached >= next else { throw .missing(path: "log entry \(next)") }
      if bytesMax != nil { budget -= found.reduce(0) { $0 + $1.cost } }
      entries += found
      next = reached + 1
    }
    return entries
  }

  func logWritten(_ batch: LogBatch, _ result: Result<Void, StorageError>) {
    switch result {
    case .failure(let error) where error.leavesLogIntact: logRefused(batch, error)
    case .failure(let error): fail(.storage(error))
    case .success:
      if batch.entryCount > 0 { endLogStall() }
      if let last = batch.lastAppended { step(.logDurable(index: last.index, term: last.term)) }
      checkLogSize()
    }
  }
}
