import ProconsulPlantedBugs

// How a server that has lost entries or votes takes part in elections, and how it becomes a full voter again.
//
// A leader needs the votes of a majority that remember their promises. Failing that, it needs the consent of *every* voter, and
// a log with all entries that any of them can supply: then it has whatever is left of the committed entries.
//
// See Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018), on why a server must not act on a
// shortened log, and why it cannot always tell damage from a torn write.

/// A voter's answer to a candidate.
package enum Ballot: Sendable {
  case refused
  /// The voter knows of no entry that the candidate lacks, but may have lost one. This counts only if no voter refuses.
  case yielded
  case granted
}

extension RaftCore {
  /// The highest index that this server knows to be committed, whether or not it has the entry.
  var knownCommitIndex: LogIndex { acknowledged.values.max() ?? 0 }

  /// Whether leaders must not count on this server before they have readmitted it.
  var awaitsReadmission: Bool { hardState.loss?.isUnbounded == true }

  /// Whether entries are missing here that the next leader must have.
  var lacksEntries: Bool {
    log.lastIndex < knownCommitIndex || hardState.loss.map { log.lastPosition < $0.certain } == true
  }

  /// The answer to a candidate whose log ends at this position, as far as the logs decide it.
  func ballot(for position: LogPosition) -> Ballot {
    guard position >= log.lastPosition, position.index >= knownCommitIndex else { return .refused }
    guard let loss = isUntouched ? .everything : hardState.loss, !PlantedBug.forgetfulVoter.isActive else {
      return .granted
    }
    guard position >= loss.certain else { return .refused }
    return loss.includesVotes || position < loss.possible ? .yielded : .granted
  }

  /// Consul and earlier releases do not understand a yield, and need votes to elect the first leader of a new or recovered
  /// cluster.
  func foundsCluster(_ candidate: RaftHeader, at position: LogPosition) -> Bool {
    guard !candidate.repairs else { return false }
    if hardState.loss?.isRecovery == true { return position >= log.lastPosition }
    return isUntouched && position == LogPosition(index: 1, term: 1)
  }

  /// Whether what this server has lost keeps it from standing for election.
  var isHeldBack: Bool {
    if PlantedBug.forgetfulVoter.isActive { return false }
    if lacksEntries { return true }
    guard let loss = hardState.loss else { return false }
    // The configuration that makes it the only voter may be an old one, or it has the only log.
    return repair?.isExhausted != true || (isOnlyVoter && loss.possible == .unknown)
  }

  func hasWon(_ candidacy: Candidacy) -> Bool {
    if candidacy.granted.count >= membership.latest.quorum, !awaitsReadmission || PlantedBug.forgetfulVoter.isActive {
      return true
    }
    guard let repair, repair.isExhausted, !lacksEntries else { return false }
    return membership.latest.voters.allSatisfy { voter in
      let isSurveyed = voter.id == id || repair.inventories[voter.id] != nil
      return candidacy.granted.contains(voter.id) || (candidacy.yielded.contains(voter.id) && isSurveyed)
    }
  }

  /// Whether the present candidacy rests on yields. So does the first election of a cluster, which has nothing to lose.
  var needsConsent: Bool {
    guard let candidacy, log.lastIndex > 1, !isOnlyVoter, hardState.loss?.isRecovery != true else { return false }
    return candidacy.granted.count < membership.latest.quorum && hasWon(candidacy)
  }

  /// Whether the next term may have had a leader that no voter remembers. A read replica may still have its entries, and would
  /// take new ones with the same index and term for those.
  var mayHaveForgottenTerms: Bool { needsConsent || hardState.loss?.includesVotes == true }

  /// How many terms a candidate leaves out then. At random, because it may forget this election, too.
  static let skippedTerms: Range<Term> = 100..<1000

  // MARK: Old copies of a disk

  /// Notices if this server once had more than it has now.
  mutating func learn(_ indexes: AcknowledgedIndexes, replacing: Bool, now: MonotonicInstant) {
    guard !indexes.isEmpty else { return }
    if replacing { acknowledged = indexes } else { acknowledged.merge(indexes, uniquingKeysWith: max) }
    guard let own = indexes[id], own > max(log.lastIndex, hardState.loss?.possible.index ?? 0) else { return }
    if !isUntouched { emit(.rolledBack(from: own)) }
    if role != .follower { becomeFollower(term: term, now: now) }
    hardState.record(.everything)
  }

  // MARK: The end of a loss

  /// From now on, the server knows which log it needs. It may have voted in this term, but in no later one.
  mutating func readmit(_ readmission: Readmission) {
    guard let loss = hardState.loss else { return }
    let possible = LogPosition(index: readmission.lastIndex, term: term)
    hardState.loss = StorageLoss(certain: min(max(loss.certain, readmission.commit), possible), possible: possible)
    hardState.votedFor = hardState.votedFor ?? HardState.spentVote
  }

  /// Consul and earlier releases readmit nobody. All that they tell is their commit index, which covers the entries of earlier
  /// terms once it is in their own.
  mutating func readmitIfCaughtUp(withCommit leaderCommit: LogIndex) {
    guard awaitsReadmission, commitIndex >= leaderCommit, log.term(at: commitIndex) == term else { return }
    readmit(Readmission(lastIndex: log.lastIndex, commit: LogPosition(index: commitIndex, term: term)))
  }

  /// Whether the disk has again all that this server may have acknowledged.
  var hasMadeUpForLoss: Bool {
    guard let loss = hardState.loss, !loss.includesVotes, let term = log.term(at: log.durableIndex) else {
      return false
    }
    return LogPosition(index: log.durableIndex, term: term) >= max(loss.certain, loss.possible)
  }
}
