import Basics

/// Raft for one server, as a value: no I/O, no clock, no threads. `step` takes an event and returns the effects to execute,
/// in order. Log entries stay outside; the core sees indexes and terms (`LogView`).
struct RaftCore: Sendable {
  enum Role: UInt8, Sendable { case follower, candidate, leader }

  /// The state recovered after a restart.
  struct Restored: Sendable {
    var hardState = HardState()
    var log = LogView()
    var membership = Membership()
    /// The index up to which the log is known to be committed, if that is beyond the snapshot.
    var commitIndex: LogIndex = 0
    var acknowledged: AcknowledgedIndexes = [:]
    var salvaged: [EntryRun] = []
    var contacts: [RaftServer] = []
  }

  let id: ServerID
  let address: ServerAddress
  let settings: RaftSettings
  let timing: Timing

  var random: SeededRandom
  var hardState: HardState
  var log: LogView
  var membership: Membership
  var commitIndex: LogIndex
  var role: Role = .follower
  var leader: RaftServer?
  var lastContact: MonotonicInstant?
  /// When the last message of a leader arrived. Unlike `lastContact`, it has no part in elections and is never cleared.
  var leaderHeardAt: MonotonicInstant?
  var lag = FollowerLag()
  /// When this server last had every entry that a leader had committed, or was itself the leader. It does not advance
  /// while appends wait for the disk.
  var keptUpAt: MonotonicInstant?
  /// Follower: when to start an election unless the leader makes contact. Candidate: when to retry.
  var electionDeadline: MonotonicInstant?
  var candidacy: Candidacy?
  var leadership: Leadership?
  var acknowledged: AcknowledgedIndexes
  /// The intact entries in damaged files.
  var salvaged: [EntryRun]
  var repair: Repair?
  /// Servers to ask for entries besides those of the configuration, which is outdated in a log that damage has shortened.
  var contacts: [RaftServer]
  /// Successful appends to acknowledge once durable: (last index, token, response).
  var pendingReplies: [(index: LogIndex, token: UInt64, response: AppendEntriesResponse)] = []

  private var effects: [RaftEffect] = []
  private var persistedHardState: HardState

  /// Timeouts in nanoseconds.
  struct Timing: Sendable {
    let heartbeat, election, lease, commit: UInt64

    init(_ settings: RaftSettings) {
      heartbeat = settings.heartbeatTimeout.clampedNanoseconds
      election = settings.electionTimeout.clampedNanoseconds
      lease = settings.leaderLeaseTimeout.clampedNanoseconds
      commit = settings.commitTimeout.clampedNanoseconds
    }
  }

  init(
    id: ServerID, address: ServerAddress, settings: RaftSettings, restored: Restored, seed: UInt64,
    now: MonotonicInstant
  ) {
    self.id = id
    self.address = address
    self.settings = settings
    timing = Timing(settings)
    random = SeededRandom(seed: seed)
    hardState = restored.hardState
    persistedHardState = restored.hardState
    log = restored.log
    membership = restored.membership
    acknowledged = restored.acknowledged
    salvaged = restored.salvaged
    contacts = restored.contacts
    commitIndex = max(restored.log.snapshotIndex, restored.commitIndex)
    if restored.commitIndex > 0 { _ = membership.commit(through: commitIndex) }
    log.markDurable(log.lastIndex, term: log.lastTerm)
    // A server without peers need not wait before it becomes leader.
    electionDeadline = isOnlyVoter ? now : now + random.timeout(timing.heartbeat)
    if hardState.isIncomplete { beginRepair(now: now) }
  }

  var term: Term { hardState.term }

  /// Higher terms are rejected as invalid: no real cluster gets there, and the next term must not overflow.
  static let termMax = Term.max / 2

  /// Whether a term in a response makes this server step down.
  func isNewer(_ other: Term) -> Bool { other > term && other <= Self.termMax }

  /// Whether a request has a valid term that is not outdated.
  func isCurrent(_ other: Term) -> Bool { other >= term && other <= Self.termMax }
  var isLeader: Bool { role == .leader }
  var isVoter: Bool { membership.latest.isVoter(id) }
  var isOnlyVoter: Bool { membership.latest.servers.count { $0.suffrage == .voter } == 1 && isVoter }

  /// Whether a configuration change is allowed: none is in progress, and an entry of the current term is committed (the
  /// dissertation, section 4.1, and the correction to it).
  var mayChangeConfiguration: Bool {
    guard let leadership else { return false }
    return membership.isCommitted && commitIndex >= leadership.termStart && leadership.restore == nil
  }

  /// Why a proposal would be rejected; nil if it would not.
  var proposalObstacle: RaftError? {
    guard let leadership else { return .notLeader(leader: leader) }
    if leadership.transfer != nil { return .leadershipTransferInProgress }
    if leadership.restore != nil { return .abortedByRestore }
    return nil
  }

  mutating func step(_ event: RaftEvent, now: MonotonicInstant) -> [RaftEffect] {
    switch event {
    case .tick: tick(now: now)
    case .bootstrap(let configuration): bootstrap(configuration, now: now)
    case .abstain: abstain(now: now)
    case .joinedCluster: acknowledged = [:]
    case .endLoss: if hasMadeUpForLoss { hardState.loss = nil }
    case .salvaged(let runs): salvaged = runs
    case .propose(let entries): propose(entries, now: now)
    case .changeConfiguration(let change, let expected, let appendedAt):
      changeConfiguration(change, expectedIndex: expected, appendedAt: appendedAt, now: now)
    case .verifyLeader(let id): verifyLeader(id: id, now: now)
    case .transferLeadership(let target): beginTransfer(to: target, now: now)
    case .replaceState(let peer): beginReplacement(of: peer, now: now)
    case .request(let request, let from, let token): receive(request, from: from, token: token, now: now)
    case .response(let result, let from, let context): receive(result, from: from, context: context, now: now)
    case .connectionLost(let peer): connectionLost(peer, now: now)
    case .logDurable(let index, let term): logDurable(index: index, term: term, now: now)
    case .logRefused(let index): logRefused(from: index, now: now)
    case .snapshotTaken(let index, let term, let through):
      snapshotTaken(index: index, term: term, compactThrough: through)
    case .compactLog(let through): compactLog(through: through)
    case .snapshotInstalled(let request): snapshotInstalled(request, now: now)
    case .beginRestore(let index): beginRestore(above: index)
    case .finishRestore(let success): finishRestore(success: success, now: now)
    }
    return takeEffects()
  }

  mutating func emit(_ effect: RaftEffect) { effects.append(effect) }

  /// A changed term or vote comes first: it must be durable before anything is sent (the paper, figure 2).
  private mutating func takeEffects() -> [RaftEffect] {
    if hardState != persistedHardState {
      effects.insert(.persist(hardState), at: 0)
      persistedHardState = hardState
    }
    defer { effects = [] }
    return effects
  }

  /// When `tick` is due; nil if nothing depends on time.
  var nextDeadline: MonotonicInstant? {
    var next = isLeader ? leadership?.leaseCheckAt : electionDeadline
    func consider(_ instant: MonotonicInstant?) {
      guard let instant else { return }
      next = next.map { min($0, instant) } ?? instant
    }
    consider(repair?.nextDeadline)
    if let leadership {
      consider(leadership.transfer?.deadline)
      consider(leadership.unasked?.at)
      for progress in leadership.progress {
        consider(progress.heartbeatAt)
        consider(progress.retryAt)
        consider(progress.removal?.deadline)
        if progress.mode != .snapshot, progress.retryAt == nil { consider(progress.idleAppendAt) }
      }
    }
    return next
  }

  private mutating func tick(now: MonotonicInstant) {
    repairTimerFired(now: now)
    switch role {
    case .follower: heartbeatTimerFired(now: now)
    case .candidate: electionTimerFired(now: now)
    case .leader: leaderTimersFired(now: now)
    }
  }

  private mutating func receive(_ request: RaftRequest, from: RaftHeader, token: UInt64, now: MonotonicInstant) {
    // This server took over another one's address and received its own request.
    if from.id == id {
      return emit(.reply(token: token, refusal(of: request)))
    }
    switch request {
    case .appendEntries(let append): receiveAppend(append, from: from, token: token, now: now)
    case .requestVote(let vote): receiveVoteRequest(vote, from: from, token: token, now: now)
    case .requestPreVote(let vote): receivePreVoteRequest(vote, from: from, token: token, now: now)
    case .installSnapshot(let install): receiveInstallSnapshot(install, from: from, token: token, now: now)
    case .timeoutNow: receiveTimeoutNow(token: token, now: now)
    case .survey: receiveSurvey(from: from, token: token)
    case .fetch(let run): emit(run.isValid ? .supply(run, token: token) : .reply(token: token, refusal(of: request)))
    }
  }

  private mutating func receive(
    _ result: Result<RaftResponse, PeerFailure>, from peer: ServerID, context: RequestContext, now: MonotonicInstant
  ) {
    switch context {
    case .preVote(let term): receivePreVoteResponse(result, from: peer, term: term, now: now)
    case .vote(let term): receiveVoteResponse(result, from: peer, term: term, now: now)
    case .heartbeat(let term, let round, let sentAt):
      receiveHeartbeatResponse(result, from: peer, term: term, round: round, sentAt: sentAt, now: now)
    case .append(let term, let previous, let last, let sequence, let sentAt):
      receiveAppendResponse(
        result, from: peer, sent: (term, previous, last, sequence), sentAt: sentAt, now: now)
    case .snapshot(let term, let index):
      receiveSnapshotResponse(result, from: peer, term: term, index: index, now: now)
    case .timeoutNow: break
    case .survey: receiveInventory(result, from: peer, now: now)
    case .fetch(let run): receiveEntries(result, of: run, from: peer, now: now)
    }
  }

  /// Adopts a newer term and becomes a follower (the paper, section 5.1: "rules for all servers").
  mutating func becomeFollower(term newTerm: Term, now: MonotonicInstant) {
    precondition(newTerm >= term, "terms never decrease")
    if newTerm > term {
      hardState = HardState(term: newTerm, loss: isUntouched ? .everything : hardState.loss)
    }
    let wasLeading = leadership
    if let confirmed = quorumContact { keptUpAt = min(confirmed, now) }
    role = .follower
    candidacy = nil
    leadership = nil
    setLeader(nil)
    electionDeadline = now + random.timeout(timing.heartbeat)
    if let wasLeading { endLeadership(wasLeading) }
  }

  /// Steps down because another server has a newer term. Ignores servers whose removal is committed: no member follows them.
  mutating func stepDown(to newTerm: Term, of peer: ServerID, now: MonotonicInstant) {
    let isMember = [membership.committed, membership.latest].contains { $0.server(peer) != nil }
    guard isLeader, !isMember else { return becomeFollower(term: newTerm, now: now) }
    leadership?.progress.removeAll { $0.server.id == peer }
  }

  private mutating func endLeadership(_ ended: Leadership) {
    // Contact with peers does not imply a leader; wait one full timeout before the next election.
    lastContact = nil
    emit(.lostLeadership(term: term))
    let waiting = ended.verifying + ended.verifyNext
    if !waiting.isEmpty { emit(.verificationFailed(ids: waiting)) }
    if let transfer = ended.transfer {
      emit(.transferFinished(transfer.timeoutNowSent ? .success(()) : .failure(.leadershipLost)))
    }
  }

  mutating func setLeader(_ server: RaftServer?) {
    guard leader?.id != server?.id || leader?.address != server?.address else { return }
    leader = server
    if server != nil {
      repair = nil
      contacts = []
    }
    emit(.leaderChanged(server))
  }
}
