import Logging
import ProconsulSystem
import Synchronization

/// A running server: a replica with its threads.
///
///     callers ──inbox──► raft ──► raft-apply   state machine, completions
///                         │
///                         └────► raft-log      writes, while there is something else to do meanwhile
///
/// A single server with few clients writes the log and applies entries on the consensus thread: a write costs one wake-up and
/// one sync. When many writes overlap, the log has its own thread: proposals that arrive during a sync form the next batch,
/// which is written while the previous one is applied and answered.
///
/// All methods may be called from any thread and return immediately. Completions run on this module's threads and must not block.
package final class RaftNode: Sendable {
  struct Inbox {
    var proposals: [Proposal] = []
    var inputs: [ReplicaInput] = []
    /// The consensus thread is asleep and must be woken.
    var isWaiting = false
    var isClosed = false

    var isEmpty: Bool { proposals.isEmpty && inputs.isEmpty }
  }

  struct Replies {
    var next: UInt64 = 0
    var waiting: [UInt64: @Sendable (RaftResponse) -> Void] = [:]
  }

  package let options: RaftOptions
  let storage: RaftStorage
  let transport: (any RaftTransport)?
  let inbox: Monitor<Inbox>
  let replies = Mutex(Replies())
  let published: Mutex<PublishedStatus>
  let lease: LeaderLease
  /// When the current iteration of the consensus thread began, or the next one was due.
  let busy = BusyTime()
  let progress = ApplyProgress()
  let executor: ApplyExecutor
  let writer: LogWriter
  /// See `Replica.uncontestedFrom`; the maximum value if there are other voters.
  let uncontestedFrom = Atomic<LogIndex>(.max)
  let failureObservers = Mutex<[@Sendable (RaftError) -> Void]>([])
  let leaderObservers = Mutex<[@Sendable (RaftServer?) -> Void]>([])
  let cluster: Mutex<(identity: HistoryIdentity?, observer: (@Sendable (HistoryIdentity?) -> Void)?)>
  let threads: Mutex<[SystemThread]>
  private let formerCommitIndex: LogIndex

  /// Opens the stores, restores the state machine and starts.
  ///
  /// - Parameters:
  ///   - transport: nil for a server without peers.
  ///   - lease: kept current from now on.
  ///   - observeLeadership: is told when this server gains or loses leadership, in order with applied entries.
  /// - Throws: `storage` if the stored state is unusable; nothing is changed then.
  package init(
    options: RaftOptions, storage: RaftStorage, machine: any StateMachine, transport: (any RaftTransport)? = nil,
    lease: LeaderLease = LeaderLease(), observeLeadership: @escaping @Sendable (LeadershipChange) -> Void = { _ in }
  ) throws(RaftError) {
    self.lease = lease
    self.options = options
    self.storage = storage
    self.transport = transport
    let inbox = Monitor(Inbox())
    self.inbox = inbox
    threads = Mutex([])
    let post: @Sendable (ReplicaInput) -> Void = { Self.post($0, to: inbox) }
    let replica = try Replica(
      options: options, storage: storage, machine: machine, progress: progress, now: SystemClock.now(), post: post)
    formerCommitIndex = replica.formerCommitIndex
    published = Mutex(replica.publishedStatus)
    cluster = Mutex((replica.cluster, nil))
    executor = ApplyExecutor(
      worker: ApplyWorker(machine: machine, progress: progress, observeLeadership: observeLeadership),
      reportProgress: { post(.applied) })
    writer = LogWriter(log: storage.log, limits: options.limits) { batch, result in post(.logWritten(batch, result)) }
    try start(replica)
    transport?.start(Receiver(node: self))
  }

  private func start(_ replica: sending Replica) throws(RaftError) {
    guard let apply = SystemThread.start(name: "raft-apply", { [executor] in executor.runLoop() }) else {
      storage.close()
      throw .noThread
    }
    guard let consensus = SystemThread.start(name: "raft", { self.runLoop(replica) }) else {
      executor.stop()
      apply.join()
      storage.close()
      throw .noThread
    }
    threads.withLock { $0 += [apply, consensus] }
  }

  static func post(_ input: ReplicaInput, to inbox: Monitor<Inbox>) {
    inbox.withLockNotifying { inbox in
      inbox.inputs.append(input)
      return inbox.isWaiting
    }
  }

  // MARK: Clients

  /// Bootstraps a new cluster with these servers. Each of them may do so, with the same configuration.
  ///
  /// Completes with `alreadyBootstrapped` if this server already belongs to a cluster.
  package func bootstrap(
    _ configuration: RaftConfiguration, completion: @escaping @Sendable (Result<Void, RaftError>) -> Void
  ) {
    if !submit(.bootstrap(configuration, completion: completion)) { completion(.failure(.shutDown)) }
  }

  /// Appends a command to the log. The completion receives its index and the state machine's result, or an error. After
  /// `leadershipLost`, `shutDown` or `storage` the command may still be committed.
  ///
  /// - Parameter waking: is given the step that wakes the consensus thread, if it sleeps. A caller that may have more
  ///   commands takes that step after the last one, so that they become one batch.
  package func propose(
    _ command: [UInt8], extensions: [UInt8] = [], waking: (@escaping @Sendable () -> Void) -> Void = { $0() },
    completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void
  ) {
    submit(Proposal(kind: .command, data: command, extensions: extensions, completion: completion), waking: waking)
  }

  /// Proposes an identity to the servers that have none (leader only).
  package func identify(
    as identity: HistoryIdentity, completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void
  ) {
    submit(Proposal(identity, completion: completion))
  }

  /// Completes once every entry committed before the call was applied. Not public: the state machine interprets a
  /// barrier as the mark of a leader that runs Consul (wire/raft.md, "Rules of a command").
  func barrier(completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void) {
    submit(Proposal(kind: .barrier, data: [], extensions: [], completion: completion))
  }

  private func submit(_ proposal: Proposal, waking: (@escaping @Sendable () -> Void) -> Void = { $0() }) {
    let (isClosed, isWaiting) = inbox.withLock { inbox in
      if !inbox.isClosed { inbox.proposals.append(proposal) }
      return (inbox.isClosed, inbox.isWaiting)
    }
    if isClosed { return proposal.completion(.failure(.shutDown)) }
    if isWaiting { waking { [inbox] in inbox.withLockNotifying { $0.isWaiting && !$0.isEmpty } } }
  }

  /// - Returns: false if this server has been shut down.
  func submit(_ input: ReplicaInput) -> Bool {
    var isClosed = false
    inbox.withLockNotifying { inbox in
      isClosed = inbox.isClosed
      guard !isClosed else { return false }
      inbox.inputs.append(input)
      return inbox.isWaiting
    }
    return !isClosed
  }

  /// Verifies that this server was the leader at some moment between call and completion, and that everything committed before
  /// was applied: a read afterwards is linearizable. On a single server it completes before the call returns.
  package func verifyLeader(completion: @escaping @Sendable (Result<Void, RaftError>) -> Void) {
    if progress.index.load(ordering: .acquiring) >= uncontestedFrom.load(ordering: .acquiring) {
      return completion(.success(()))
    }
    if !submit(.verifyLeader(completion: completion)) { completion(.failure(.shutDown)) }
  }

  /// Changes the membership, one change at a time.
  /// - Parameter expectedIndex: reject the change unless the latest configuration has this index; nil or 0: any.
  package func change(
    _ change: ConfigurationChange, expectedIndex: LogIndex? = nil,
    completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void
  ) {
    if !submit(.change(change, expectedIndex: expectedIndex, completion: completion)) {
      completion(.failure(.shutDown))
    }
  }

  /// Transfers leadership to a voter, by default to the most up-to-date one that responds.
  package func transferLeadership(
    to target: ServerID? = nil, completion: @escaping @Sendable (Result<Void, RaftError>) -> Void
  ) {
    if !submit(.transferLeadership(to: target, completion: completion)) { completion(.failure(.shutDown)) }
  }

  /// Takes a snapshot of everything applied so far and returns its content.
  package func snapshot(completion: @escaping @Sendable (Result<any SnapshotReader, RaftError>) -> Void) {
    if !submit(.snapshot(completion: completion)) { completion(.failure(.shutDown)) }
  }

  /// Replaces the state of the whole cluster with `content` (leader only). Completes when the new state is active.
  /// - Parameters:
  ///   - size: number of bytes of `content`.
  ///   - lastIndex: the highest index in `content`: later entries get higher ones.
  ///   - ending: returns the bytes to append to `content`, given the log index of the restore.
  ///   - prepared: passed to the state machine along with the stored content.
  package func restore(
    _ content: any SnapshotContent, size: Int64, lastIndex: LogIndex = 0,
    ending: @escaping @Sendable (LogIndex) -> [UInt8] = { _ in [] }, prepared: (any PreparedState)? = nil,
    completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void
  ) {
    let wanted = OperatorRestore(
      content: content, size: size, lastIndex: lastIndex, ending: ending, prepared: prepared, completion: completion)
    if !submit(.restore(wanted)) { completion(.failure(.shutDown)) }
  }

  /// Sends a follower a new snapshot, which replaces its state (leader only). Nothing reports the outcome.
  package func replaceState(of follower: ServerID) { _ = submit(.replaceState(of: follower)) }

  /// Replaces the snapshot policy.
  package func setSnapshotPolicy(_ policy: SnapshotPolicy) { _ = submit(.snapshotPolicy(policy)) }

  /// Reports the storage error that stopped this server. Nothing is acknowledged after it.
  package func observeFailure(_ observer: @escaping @Sendable (RaftError) -> Void) {
    failureObservers.withLock { $0.append(observer) }
  }

  /// Reports each new leader known to this server; nil while there is none. A re-elected leader is reported again.
  package func observeLeader(_ observer: @escaping @Sendable (RaftServer?) -> Void) {
    leaderObservers.withLock { $0.append(observer) }
  }

  /// Reports the identity of this server's cluster now, and on the consensus thread whenever it changes. A server in memory
  /// has none, and reports nothing.
  package func observeCluster(_ observer: @escaping @Sendable (HistoryIdentity?) -> Void) {
    guard storage.cluster != nil else { return }
    cluster.withLock { cluster in
      cluster.observer = observer
      observer(cluster.identity)
    }
  }

  // MARK: Reading

  package var currentStatus: RaftStatus {
    let now = SystemClock.now()
    var status = published.withLock { $0 }.status(at: now)
    status.lastContact = includingApply(status.lastContact, at: now)
    status.appliedIndex = progress.index.load(ordering: .acquiring)
    status.pendingApplyCount = status.commitIndex > status.appliedIndex ? status.commitIndex - status.appliedIndex : 0
    return status
  }

  /// Whether this server knows a leader, and `RaftStatus.lastContact`, without the cost of a whole status.
  package var leaderContact: (isKnown: Bool, age: Duration?) {
    let now = SystemClock.now()
    let contact = published.withLock { $0.contact }
    return (contact.knowsLeader(at: now), includingApply(contact.age(at: now), at: now))
  }

  /// A follower's state also ages while its state machine is busy with one piece of work.
  private func includingApply(_ age: Duration?, at now: MonotonicInstant) -> Duration? {
    guard let age, age > .zero else { return age }
    return max(age, executor.applying.duration(at: now), executor.restoring.duration(at: now))
  }

  package var isLeader: Bool {
    let now = SystemClock.now()
    return published.withLock { $0.status.state == .leader && $0.contact.knowsLeader(at: now) }
  }

  /// The leader as far as this server knows.
  package var leader: RaftServer? {
    let now = SystemClock.now()
    return published.withLock { $0.contact.knowsLeader(at: now) ? $0.status.leader : nil }
  }

  /// Whether, at some time since this server started, the state machine has applied every entry that a leader had
  /// committed.
  package var hasCaughtUpAsFollower: Bool {
    published.withLock { $0.contact.firstCaughtUpIndex }.map { appliedIndex >= $0 } ?? false
  }

  /// Whether damage may have set the state back behind what this server had applied before, and no leader has corrected that.
  package var isSetBack: Bool { appliedIndex < formerCommitIndex && !hasCaughtUpAsFollower }

  package var isIncomplete: Bool { published.withLock { $0.status.isIncomplete } }
  package var term: Term { published.withLock { $0.status.term } }
  package var lastIndex: LogIndex { published.withLock { $0.status.lastLogIndex } }
  package var appliedIndex: LogIndex { progress.index.load(ordering: .acquiring) }
  package var configuration: (servers: RaftConfiguration, index: LogIndex) {
    published.withLock { ($0.status.latestConfiguration, $0.status.latestConfigurationIndex) }
  }

  // MARK: End

  /// How long a stop waits for a repair, in nanoseconds. Without a leader, one may be unable to finish.
  private static let repairTimeout: UInt64 = 20_000_000_000

  /// Rewrites files that have been deleted or damaged, while their content is still in memory.
  private func finishRepairs() {
    let isDone = Monitor(false)
    guard storage.commit != nil, submit(.finishRepairs { isDone.withLockAndNotify { $0 = true } }) else { return }
    guard isDone.wait(until: (SystemClock.now() + Self.repairTimeout).nanoseconds, { $0 ? () : nil }) == nil else {
      return
    }
    options.logger.error("stopping before damaged files are repaired; the next start needs the other servers")
  }

  /// Stops this server: pending requests fail with `shutDown` and the log is closed. Returns when all threads have ended; must
  /// not be called from a completion. Calling it again has no effect.
  package func shutdown() {
    finishRepairs()
    let wasClosed = inbox.withLockAndNotify { inbox in
      defer { inbox.isClosed = true }
      return inbox.isClosed
    }
    guard !wasClosed else { return }
    transport?.stop()
    let joined = threads.withLock { threads in
      defer { threads = [] }
      return threads
    }
    for thread in joined where !thread.isCurrent { thread.join() }
    // The writer thread may have started after the list was taken.
    for thread in threads.withLock({ $0 }) where !thread.isCurrent { thread.join() }
    storage.close()
    published.withLock { $0.status.state = .shutdown }
    uncontestedFrom.store(.max, ordering: .releasing)
  }
}
