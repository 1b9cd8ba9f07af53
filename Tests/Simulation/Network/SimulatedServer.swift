import Basics
import Logging
import Synchronization

@testable import ProconsulRaft

/// The state machine of a simulated server, which also receives leadership changes.
protocol SimulatedMachine: StateMachine {
  func leadershipChanged(_ change: LeadershipChange)
  /// The address of another server in gossip; nil if unknown.
  func address(of server: ServerID) -> ServerAddress?
  /// Whether gossip reports the sender of a request as alive at another address.
  func isElsewhere(_ sender: RaftHeader) -> Bool
  var lease: LeaderLease? { get }
  /// Adds what travels with a snapshot.
  func toSend(_ request: InstallSnapshotRequest, _ content: any SnapshotContent, to id: ServerID)
    -> (request: InstallSnapshotRequest, content: any SnapshotContent)
  /// Takes it off again.
  func toStore(_ request: RaftRequest, _ content: (any SnapshotContent)?)
    -> (request: RaftRequest, content: (any SnapshotContent)?)
}

extension SimulatedMachine {
  func address(of server: ServerID) -> ServerAddress? { nil }
  func isElsewhere(_ sender: RaftHeader) -> Bool { false }
  var lease: LeaderLease? { nil }

  func toSend(_ request: InstallSnapshotRequest, _ content: any SnapshotContent, to id: ServerID)
    -> (request: InstallSnapshotRequest, content: any SnapshotContent)
  { (request, content) }

  func toStore(_ request: RaftRequest, _ content: (any SnapshotContent)?)
    -> (request: RaftRequest, content: (any SnapshotContent)?)
  { (request, content) }
}

/// One server of a simulation: the production replica on a simulated disk, driven step by step.
final class SimulatedServer<Machine: SimulatedMachine> {
  /// The name of its host in the network.
  let name: String
  private(set) var id: ServerID
  /// Its address after the next start.
  var address: ServerAddress
  /// The addresses of its peers.
  var peers: PeerAddresses
  private(set) var disk: SimulatedDisk
  let settings: RaftSettings
  let snapshots: SnapshotPolicy
  /// Number of starts: responses to requests from before a restart are dropped.
  private(set) var life = 0
  private(set) var machine: Machine
  private let makeMachine: (ServerID, ServerClock) -> Machine
  private var installations = 1
  private var lastConfigurations: [RecoveredLog.ConfigurationEntry] = []
  /// Its clock since the last start.
  private(set) var clock = ServerClock()
  private(set) var replica: Replica?
  private var storage: RaftStorage?
  private var progress = ApplyProgress()
  private var worker: ApplyWorker?
  /// Results of jobs, and pending work.
  private var posted = Mailbox()
  private var applyWork: [ApplyWork] = []
  private var jobs: [@Sendable () -> Void] = []
  private let observed = Observed()
  private var unanswered = Counter()
  /// Until then the process is paused, or its disk is blocked.
  var pausedUntil = MonotonicInstant(nanoseconds: 0)
  var diskBusyUntil = MonotonicInstant(nanoseconds: 0)
  /// Until then the consensus thread, or the one that applies, is stuck while all others go on.
  var consensusStalledUntil = MonotonicInstant(nanoseconds: 0)
  var applyStalledUntil = MonotonicInstant(nanoseconds: 0)
  /// What waits for a stuck consensus thread.
  private var inbox: [(Replica, MonotonicInstant) -> Void] = []
  /// When a message of another server was handled last.
  private(set) var heardAt = MonotonicInstant(nanoseconds: 0)
  var limits = RaftLimits()
  /// After that it finds a cluster, and must not bootstrap one.
  var hasBeenDamaged = false
  /// The life in which files were deleted under it.
  var unlinkedInLife: Int?
  /// Its wall clock, on which nothing may depend.
  var wallClock: @Sendable () -> WallTime = { .unset }

  private final class Mailbox: Sendable {
    let inputs = Mutex<[ReplicaInput]>([])
  }

  private final class Counter: Sendable {
    let count = Atomic(0)
  }

  private final class Observed: Sendable {
    let changes = Mutex<[LeadershipChange]>([])
  }

  private static var quiet: Logger { Logger(label: "simulation", factory: { _ in SwiftLogNoOpLogHandler() }) }

  init(
    id: ServerID, name: String? = nil, address: ServerAddress, disk: SimulatedDisk, settings: RaftSettings,
    snapshots: SnapshotPolicy,
    makeMachine: @escaping (ServerID, ServerClock) -> Machine
  ) {
    self.makeMachine = makeMachine
    machine = makeMachine(id, clock)
    self.name = name ?? id
    self.id = id
    self.address = address
    peers = PeerAddresses(own: address)
    self.disk = disk
    self.settings = settings
    self.snapshots = snapshots
  }

  /// The configuration entries in its log, as of its last stop if it is not running.
  var storedConfigurations: [RecoveredLog.ConfigurationEntry] {
    storage?.log.recovered().configurations ?? lastConfigurations
  }
  var isRunning: Bool { replica != nil }
  /// Since its last start.
  var proposalsWithoutResult: Int { unanswered.count.load(ordering: .relaxed) }

  /// Starts, or restarts after a crash.
  func start(
    bootstrap: RaftConfiguration?, now: MonotonicInstant, seed: UInt64, clock: ServerClock = ServerClock(),
    segmentBytes: Int = 24 << 10
  ) throws(RaftError) {
    life += 1
    self.clock = clock
    machine = makeMachine(id, clock)
    peers = PeerAddresses(own: address)
    pausedUntil = now
    diskBusyUntil = now
    consensusStalledUntil = now
    applyStalledUntil = now
    inbox = []
    progress = ApplyProgress()
    posted = Mailbox()
    unanswered = Counter()
    applyWork = []
    jobs = []
    let storage: RaftStorage
    do {
      storage = try RaftStorage.open(
        dataDirectory: "/data", disk: disk,
        log: FileLog.Options(firstSegmentBytes: 8 << 10, segmentBytes: segmentBytes, seed: seed) { $0() })
    } catch {
      throw .storage(error)
    }
    self.storage = storage
    worker = ApplyWorker(
      machine: machine, progress: progress,
      observeLeadership: { [observed, machine] change in
        observed.changes.withLock { $0.append(change) }
        machine.leadershipChanged(change)
      })
    let options = RaftOptions(
      id: id, address: address, settings: settings, snapshots: snapshots, limits: limits, bootstrap: bootstrap,
      logger: Self.quiet, wallClock: wallClock, seed: seed)
    replica = try Replica(
      options: options, storage: storage, machine: machine, progress: progress, now: clock.local(now),
      post: { [posted] input in posted.inputs.withLock { $0.append(input) } })
  }

  /// Ends the process; the caller decides about the disk.
  func stop() {
    lastConfigurations = storedConfigurations
    replica = nil
    storage = nil
  }

  func closeInOrder() {
    replica?.storeLastCommit()
    storage?.close()
    stop()
  }

  /// Reinstalls its machine: a new server without any state runs there afterwards.
  func reinstall(on disk: SimulatedDisk) {
    stop()
    installations += 1
    id = "\(name)-\(installations)"
    self.disk = disk
  }

  func handle(_ input: ReplicaInput, now: MonotonicInstant) {
    onConsensusThread(now: now) { [unowned self] replica, now in
      switch input {
      case .request, .response(.success, _, _): heardAt = now
      default: break
      }
      replica.handle(input, now: clock.local(now))
    }
  }

  private func onConsensusThread(now: MonotonicInstant, _ work: @escaping (Replica, MonotonicInstant) -> Void) {
    guard let replica else { return }
    guard consensusStalledUntil <= now, inbox.isEmpty else { return inbox.append(work) }
    work(replica, now)
    machine.lease?.update(from: replica)
  }

  /// What `RaftNode.leaderContact` would tell another thread now.
  func leaderContact(now: MonotonicInstant) -> (isKnown: Bool, age: Duration?) {
    guard let contact = replica?.leaderContact else { return (false, nil) }
    return (contact.knowsLeader(at: clock.local(now)), contact.age(at: clock.local(now)))
  }

  func propose(_ commands: [[UInt8]], now: MonotonicInstant, completion: @escaping ProposalCompletion) {
    unanswered.count.add(commands.count, ordering: .relaxed)
    let counted: ProposalCompletion = { [unanswered] result in
      unanswered.count.subtract(1, ordering: .relaxed)
      completion(result)
    }
    let proposals = commands.map { Proposal(kind: .command, data: $0, extensions: [], completion: counted) }
    onConsensusThread(now: now) { [clock] in $0.handle(proposals: proposals[...], now: clock.local($1)) }
  }

  /// When the next timer is due; nil if there is none.
  var nextDeadline: MonotonicInstant? {
    guard let replica else { return nil }
    var next = replica.nextDeadline.map { clock.instant(of: $0) }
    if replica.hasLogWork { next = next.map { min($0, diskBusyUntil) } ?? diskBusyUntil }
    next = inbox.isEmpty ? next.map { max($0, consensusStalledUntil) } : consensusStalledUntil
    if !applyWork.isEmpty { next = min(next ?? .never, applyStalledUntil) }
    return next.map { max($0, pausedUntil) }
  }

  func takeOutputs() -> [ReplicaOutput] { replica?.takeOutputs() ?? [] }

  private func collect() {
    guard let replica else { return }
    machine.lease?.update(from: replica)
    applyWork += replica.takeApplyWork()
    jobs += replica.takeJobs()
  }

  /// Runs one random pending step.
  /// - Returns: false if there is none.
  func act(now: MonotonicInstant, random: inout SeededRandom) -> Bool {
    guard let replica else { return false }
    collect()
    let local = clock.local(now)
    let inputs = posted.inputs.withLock { $0 }
    var choices: [Int] = []
    let isStalled = consensusStalledUntil > now
    if !inputs.isEmpty, !isStalled { choices.append(0) }
    if !applyWork.isEmpty, applyStalledUntil <= now { choices.append(1) }
    if !jobs.isEmpty { choices.append(2) }
    if replica.hasLogWork, diskBusyUntil <= now, !isStalled { choices.append(3) }
    if let deadline = replica.nextDeadline, deadline <= local, !isStalled { choices.append(4) }
    if !inbox.isEmpty, !isStalled { choices.append(5) }
    guard let choice = choices.randomElement(using: &random) else { return false }
    switch choice {
    case 0:
      posted.inputs.withLock { _ = $0.removeFirst() }
      replica.handle(inputs[0], now: local)
    case 1: worker?.run(applyWork.removeFirst())
    case 2: jobs.remove(at: Int.random(in: 0..<jobs.count, using: &random))()
    case 3:
      guard let batch = replica.takeLogBatch(), let storage else { return true }
      replica.handle(.logWritten(batch, LogWriter.write(batch, to: storage.log)), now: local)
    case 4: replica.tick(now: local)
    default:
      let waiting = inbox
      inbox = []
      for work in waiting { work(replica, now) }
    }
    collect()
    if progress.isAwaited.exchange(false, ordering: .sequentiallyConsistent) {
      handle(.applied, now: now)
      collect()
    }
    return true
  }

  func takeLeadershipChanges() -> [LeadershipChange] {
    observed.changes.withLock { changes in
      defer { changes = [] }
      return changes
    }
  }
}
