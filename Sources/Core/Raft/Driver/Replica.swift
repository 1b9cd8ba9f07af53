import ProconsulSystem
import Basics
import Logging
import Synchronization

/// One server, driven step by step: connects the core with storage and collects work for others.
///
/// It has no threads and reads no clock. The driver passes inputs to `handle`, then executes the results of `takeOutputs`,
/// `takeApplyWork`, `takeJobs` and `takeLogBatch`: in production on threads, in the simulation in any order.
final class Replica {
  // Only one thread uses a replica: the consensus thread, and before it starts, the thread that created the replica.

  /// The core is pure and calls nothing back, so accesses to it cannot overlap.
  @exclusivity(unchecked) private(set) var core: RaftCore
  let storage: RaftStorage
  /// Used only for the members that are safe on any thread. Everything else goes through `ApplyWork`.
  let machine: any StateMachine
  private(set) var options: RaftOptions
  let progress: ApplyProgress
  /// Returns results of jobs to the driver. Called from any thread.
  let post: @Sendable (ReplicaInput) -> Void
  private(set) var now: MonotonicInstant
  /// Set once; nothing is acknowledged afterwards.
  private(set) var failure: RaftError?

  /// Nil until this server has learned it; see Replica+Cluster.swift.
  var cluster: HistoryIdentity? {
    didSet {
      header.cluster = cluster?.text ?? ""
      hasNewCluster = true
    }
  }
  /// The header of this server's requests.
  private(set) var header: RaftHeader
  /// Set until the driver has reported a change of `cluster`.
  var hasNewCluster = false

  var cache = EntryCache()
  var logQueue = LogQueue()
  /// Set while the log rejects writes.
  var logStall: LogStall?
  /// The last attempt to store a term, vote or snapshot failed.
  private var isStorageFailing = false
  /// Appends left unanswered because of that. A rejected leader would resend the same entries immediately; one that waits for a
  /// response does not.
  private var unansweredAppends: [UInt64] = []
  private var outputs: [ReplicaOutput] = []
  private var applyWork: [ApplyWork] = []
  private var jobs: [@Sendable () -> Void] = []

  /// Index of the last entry submitted to the state machine.
  var submittedIndex: LogIndex
  var storedCommit: StoredCommit
  /// Index of the noop after which gained leadership is reported.
  var leadershipNotice: (index: LogIndex, term: Term)?
  var reportedLeader = false

  // Waiting clients
  /// They form the next batch; see `proposeIfDue`.
  var waitingProposals: [Proposal] = []
  /// The last index of the latest batch of proposals, until that batch is committed or this server stops leading.
  var batchEnd: LogIndex?
  /// Completions of the entries about to be appended.
  var completionsOfProposal: [ProposalCompletion?] = []
  /// Why the core rejected the current event.
  var refusal: RaftError?
  var waitingChanges: [(ConfigurationChange, LogIndex?, ProposalCompletion)] = []
  var nextVerification: UInt64 = 0
  var verifications: [UInt64: @Sendable (Result<Void, RaftError>) -> Void] = [:]
  /// Leadership is verified, but the state machine must first reach the index.
  var confirmed: [(index: LogIndex, completion: @Sendable (Result<Void, RaftError>) -> Void)] = []
  var transferCompletion: (@Sendable (Result<Void, RaftError>) -> Void)?

  // Snapshots, see Replica+Snapshots.swift
  var latestSnapshot: SnapshotMetadata? {
    didSet { scrubbing.isSnapshotDamaged = false }
  }
  var snapshotCheckAt: MonotonicInstant
  var snapshotRandom: SeededRandom
  var isSnapshotting = false
  var snapshotFailedAt: MonotonicInstant?
  var snapshotWaiters: [@Sendable (Result<any SnapshotReader, RaftError>) -> Void] = []
  var snapshotQueue: [@Sendable (Result<any SnapshotReader, RaftError>) -> Void] = []
  var incomingContent: [UInt64: any SnapshotContent] = [:]
  /// A stored snapshot that becomes the newest one if the core adopts it, and whether it did.
  var adoptedSink: (any SnapshotSink)?
  var adopted: SnapshotPosition?
  var restore: OperatorRestore?

  // Damage, see Replica+Repair.swift and Replica+Scrubbing.swift
  var salvage: Salvage?
  var reportedLostEntries: ClosedRange<LogIndex>?
  var scrubbing = Scrubbing()
  /// See `Recovery.formerCommitIndex`.
  let formerCommitIndex: LogIndex

  /// Recovers the stored state and restores the state machine from the newest snapshot and the entries that are known to be
  /// committed. Later entries wait for a leader.
  init(
    options: RaftOptions, storage: RaftStorage, machine: any StateMachine, progress: ApplyProgress,
    now: MonotonicInstant, post: @escaping @Sendable (ReplicaInput) -> Void
  ) throws(RaftError) {
    self.options = options
    self.storage = storage
    self.machine = machine
    self.progress = progress
    self.post = post
    self.now = now
    let recovery: Recovery
    var clusterDamage: StorageDamage?
    do {
      let new = HistoryIdentity(createdAt: options.wallClock(), random: options.seed)
      recovery = try Recovery(storage, bootstrap: options.bootstrap, as: new)
      try recovery.requireEntries(ifAlone: options.id, storage)
      cluster = try storage.cluster?.loadUnlessDamaged { clusterDamage = StorageDamage(file: .clusterID, error: $0) }
      if let snapshot = recovery.snapshot {
        let reader = try storage.snapshots.open(snapshot)
        do { try machine.restore(from: reader, prepared: nil) } catch { throw RaftError.stateMachine("\(error)") }
        progress.index.store(snapshot.index, ordering: .releasing)
        progress.term.store(snapshot.term, ordering: .releasing)
      }
      try Self.replay(through: recovery.restored.commitIndex, from: storage.log, on: machine, progress)
    } catch let error as StorageError {
      throw .storage(error)
    } catch let error as RaftError {
      throw error
    } catch {
      throw .stateMachine("\(error)")
    }
    header = RaftHeader(id: options.id, address: options.address, cluster: cluster?.text ?? "")
    header.repairs = true
    latestSnapshot = recovery.snapshot
    submittedIndex = max(recovery.snapshot?.index ?? 0, recovery.restored.commitIndex)
    let commit = recovery.commit ?? CommitFile.Content()
    storedCommit = StoredCommit(content: commit, exists: recovery.commit != nil, nextWriteAt: now)
    formerCommitIndex = storage.commit == nil ? 0 : recovery.formerCommitIndex
    salvage = recovery.restored.hardState.isIncomplete ? storage.salvage : nil
    snapshotRandom = SeededRandom(seed: options.seed ^ 0x5eed)
    snapshotCheckAt = now + snapshotRandom.timeout(options.snapshots.interval.clampedNanoseconds)
    core = RaftCore(
      id: options.id, address: options.address, settings: options.settings, restored: recovery.restored,
      seed: options.seed, now: now)
    cacheUnappliedEntries()
    if storage.commit != nil { scrubbing.nextPieceAt = now + options.limits.scrubInterval.clampedNanoseconds }
    reportStart()
    if let clusterDamage { found(clusterDamage) }
    endLossIfDue()
  }

  /// With these in memory, too, later damage to the log costs this process nothing.
  private func cacheUnappliedEntries() {
    let last = core.log.lastIndex
    guard last > submittedIndex,
      let entries = try? storage.log.entries(
        first: submittedIndex + 1, last: last, bytesMax: options.limits.applyBytesMax),
      entries.last?.index == last
    else { return }
    cache.append(entries)
  }

  // MARK: Driving

  /// When `tick` is due.
  var nextDeadline: MonotonicInstant? {
    guard failure == nil else { return nil }
    var next = min(
      snapshotCheckAt, inspect { $0.nextDeadline } ?? .never, scrubbing.nextDeadline, storedCommit.nextDeadline)
    if let retryAt = logRetryAt { next = min(next, retryAt) }
    if let retryAt = restoreRetryAt { next = min(next, retryAt) }
    return next
  }

  func tick(now: MonotonicInstant) {
    guard failure == nil else { return }
    self.now = max(now, self.now)
    if let deadline = inspect({ $0.nextDeadline }), deadline <= self.now { step(.tick) }
    checkSnapshotPolicy()
    if failure == nil { scrubIfDue() }
    settle()
  }

  func handle(_ input: ReplicaInput, now: MonotonicInstant) {
    self.now = max(now, self.now)
    guard failure == nil else { return refuse(input) }
    switch input {
    case .bootstrap(let configuration, let completion): bootstrap(configuration, completion)
    case .propose(let proposal): waitingProposals.append(proposal)
    case .change(let change, let expected, let completion):
      waitingChanges.append((change, expected, completion))
    case .verifyLeader(let completion): verifyLeader(completion)
    case .transferLeadership(let target, let completion): transferLeadership(to: target, completion)
    case .snapshot(let completion): requestSnapshot(completion)
    case .restore(let wanted): beginRestore(wanted)
    case .replaceState(let peer): step(.replaceState(of: peer))
    case .snapshotPolicy(let policy):
      options.snapshots = policy
      // The next check must not wait for the old interval.
      snapshotCheckAt = min(snapshotCheckAt, self.now + snapshotRandom.timeout(policy.interval.clampedNanoseconds))
    case .request(let request, let from, let token, let content):
      guard admits(request, from: from, token: token) else { break }
      if let content { incomingContent[token] = content }
      step(.request(request, from: from, token: token))
      if content != nil { incomingContent[token] = nil }
    case .response(let result, let from, let context): step(.response(result, from: from, context))
    case .connectionLost(let peer): step(.connectionLost(peer))
    case .logWritten(let batch, let result): logWritten(batch, result)
    case .applied: break
    case .commitStored(let hasSucceeded):
      storedCommit.isBeingWritten = false
      if hasSucceeded { storedCommit.exists = true }
      if scrubbing.mendAt == nil, storage.log.damage != nil { glanceAtFiles() }
    case .finishRepairs(let completion): finishRepairs(completion)
    case .scrubbed(let scrubber, let findings): scrubbed(scrubber, findings)
    case .snapshotDamaged(let name, let error): snapshotDamaged(name, error)
    case .salvaged(let runs): step(.salvaged(runs))
    case .snapshotCaptured(let writer, let index, let term): snapshotCaptured(writer, index: index, term: term)
    case .snapshotWritten(let result): snapshotWritten(result)
    case .snapshotReceived(let token, let request, let result): snapshotReceived(token: token, request, result)
    case .snapshotInstalled(let token, let result): snapshotInstalled(token: token, result)
    case .restoreReceived(let result, let term): restoreReceived(result, term: term)
    case .restoreApplied(let result): restoreApplied(result)
    }
    settle()
  }

  /// Proposals that arrived together become one append.
  func handle(proposals: ArraySlice<Proposal>, now: MonotonicInstant) {
    self.now = max(now, self.now)
    guard failure == nil else {
      for proposal in proposals { refuse(.propose(proposal)) }
      return
    }
    waitingProposals += proposals
    settle()
  }

  func takeOutputs() -> [ReplicaOutput] { take(&outputs) }
  func takeApplyWork() -> [ApplyWork] { take(&applyWork) }
  func takeJobs() -> [@Sendable () -> Void] { take(&jobs) }

  private func take<T>(_ list: inout [T]) -> [T] {
    guard !list.isEmpty else { return [] }
    defer { list = [] }
    return list
  }

  var hasLogWork: Bool { failure == nil && !logQueue.isEmpty && logRetryAt == nil }

  /// The next batch for the log; its result is reported as `logWritten`.
  func takeLogBatch() -> LogBatch? { hasLogWork ? logQueue.takeBatch(options.limits) : nil }

  // MARK: Helpers for the other files

  /// Queries the core without copying it. The compiler would copy a mutable class property for each method call on it.
  @inline(__always)
  func inspect<Value>(_ query: (RaftCore) -> Value) -> Value { Self.lend(&core, to: query) }

  @inline(never)
  private static func lend<Value>(_ core: inout RaftCore, to query: (RaftCore) -> Value) -> Value { query(core) }

  func emit(_ output: ReplicaOutput) { outputs.append(output) }
  func emit(_ work: ApplyWork) { applyWork.append(work) }
  func emit(job: @escaping @Sendable () -> Void) { jobs.append(job) }

  /// Passes an event to the core and executes the effects.
  /// - Returns: why the event was rejected, if it was.
  @discardableResult
  func step(_ event: RaftEvent) -> RaftError? {
    refusal = nil
    // Copy only if needed: with a second reference, the step has to copy what it changes.
    let before = inspect { $0.mayNeedStorage(event) } ? core : nil
    let effects = core.step(event, now: now)
    checkInvariant(
      before != nil || !effects.contains(where: \.needsStorage), "mayNeedStorage covers every step that persists")
    if let error = persist(effects) {
      if let before { undo(event, to: before, because: error) } else { fail(.storage(error)) }
      return .storage(error)
    }
    for effect in effects {
      perform(effect)
      if failure != nil { return failure }
    }
    return refusal
  }

  /// Persists what must be durable before the other effects.
  private func persist(_ effects: [RaftEffect]) -> StorageError? {
    do throws(StorageError) {
      for effect in effects {
        switch effect {
        case .persist(let state): try storage.term.store(state)
        case .adoptSnapshot: try adoptSnapshot()
        default: continue
        }
        endStorageFailure()
      }
      return nil
    } catch {
      return error
    }
  }

  private func endStorageFailure() {
    guard isStorageFailing else { return }
    isStorageFailing = false
    options.logger.info("raft storage works again, taking part in elections")
    var response = core.appendRefusal
    response.noRetryBackoff = true
    for token in unansweredAppends { emit(.reply(token: token, .appendEntries(response))) }
    unansweredAppends = []
  }

  private func undo(_ event: RaftEvent, to before: RaftCore, because error: StorageError) {
    if !isStorageFailing {
      options.logger.error(
        "failed to persist term or snapshot, staying out of elections until storage works",
        metadata: ["error": "\(error)"])
    }
    isStorageFailing = true
    core = before
    core.postponeElection(now: now)
    switch event {
    // The next heartbeat of that term tries the storage again.
    case .request(.appendEntries(let request), _, let token) where !request.isHeartbeat && request.term > before.term:
      unansweredAppends.append(token)
    case .request(let request, _, let token): emit(.reply(token: token, core.refusal(of: request)))
    default: break
    }
  }

  /// Continues work that the last step may have unblocked.
  private func settle() {
    guard failure == nil else { return }
    proposeIfDue()
    guard failure == nil else { return }
    while !waitingChanges.isEmpty, core.isLeader, core.proposalObstacle != nil || core.mayChangeConfiguration {
      let (change, expected, completion) = waitingChanges.removeFirst()
      let event = RaftEvent.changeConfiguration(change, expectedIndex: expected, appendedAt: options.wallClock())
      if let error = step(event) {
        emit(.fail([completion], error))
      } else {
        cache.setCompletion(completion, at: core.log.lastIndex)
      }
      if failure != nil { return }
    }
    if !waitingChanges.isEmpty, !core.isLeader {
      emit(.fail(waitingChanges.map { $0.2 }, .notLeader(leader: core.leader)))
      waitingChanges = []
    }
    submitCommitted()
    endLossIfDue()
    storeCommitIfDue()
    advanceRestore()
  }

  /// Stops this server: the state on disk is no longer certain.
  func fail(_ error: RaftError) {
    guard failure == nil else { return }
    if error != .shutDown { options.logger.critical("raft stopped", metadata: ["error": "\(error)"]) }
    failure = error
    outputs = []
    abandon(error)
  }

  /// Fails all pending requests.
  func abandon(_ error: RaftError) {
    logQueue = LogQueue()
    let unsent = waitingChanges.map { $0.2 } + take(&waitingProposals).map(\.completion)
    let completions = cache.takeCompletions(after: submittedIndex) + unsent
    waitingChanges = []
    let waiting = Array(verifications.values) + confirmed.map { $0.completion } + [transferCompletion].compactMap { $0 }
    verifications = [:]
    confirmed = []
    transferCompletion = nil
    let snapshots = snapshotWaiters + snapshotQueue
    snapshotWaiters = []
    snapshotQueue = []
    emit(.fail(completions + [restore?.completion].compactMap { $0 }, error))
    restore = nil
    emit(
      .call {
        for completion in waiting { completion(.failure(error)) }
        for completion in snapshots { completion(.failure(error)) }
      })
    if reportedLeader {
      reportedLeader = false
      emit(.leadership(.lost(term: core.term)))
    }
  }
}
