import Basics
import Logging
import Model
import NIOCore
import ProconsulRaft
import ProconsulRequests
import ProconsulState
import ProconsulTelemetry
import Synchronization

/// The tasks of a leader that concern the state: expires sessions, collects coordinates, reaps tombstones, and runs the ACL, CA
/// and gateway tasks. `MemberReconciler` handles the members.
final class LeaderTasks: Sendable {
  private struct State {
    var isLeading = false
    var tombstones = TombstoneExpiry()
    var tombstoneTask: Scheduled<Void>?
    var initialConfigEntries: [ConfigEntry]
  }

  let sessions: SessionTimers
  let coordinates: CoordinateUpdates
  /// Nil without a service mesh.
  let authority: CAManager?
  /// Nil in the primary datacenter, and without a service mesh.
  private let secondaryAuthority: SecondaryAuthority?
  /// Nil without a service mesh.
  private let federation: FederationTasks?
  let accessControl: ACLLeaderTasks
  private let gateways: GatewayController
  private let initialRecords: PersistentDuty
  /// Nil in the primary datacenter.
  private let entries: ConfigEntryReplicator?
  private let settings: ServerNode.Settings
  private let store: StateStore
  private let loop: any EventLoop
  private let proposals: LeaderProposals
  private let now: @Sendable () -> UInt64
  private let state: Mutex<State>

  /// - Parameters:
  ///   - now: the clock of `loop`, in nanoseconds.
  ///   - holdsLease: whether this server may answer as the leader at this moment.
  init(
    settings: ServerNode.Settings, store: StateStore, secondary: SecondaryDatacenter? = nil, proposals: LeaderProposals,
    loop: any EventLoop,
    now: @escaping @Sendable () -> UInt64 = MonotonicClock.now,
    holdsLease: @escaping @Sendable () -> Bool = { true }
  ) {
    self.settings = settings
    state = Mutex(State(initialConfigEntries: settings.initialConfigEntries))
    self.store = store
    self.proposals = proposals
    self.loop = loop
    self.now = now
    sessions = SessionTimers(loop: loop, now: now) { [proposals] id, completion in
      // Without the lease, renewals are refused: their absence says nothing about the session's owner.
      guard holdsLease() else { return completion(false) }
      let start = MetricClock.now
      proposals.propose(SessionDestroy.command(id: id, datacenter: settings.datacenter)) {
        ServerMetrics.sessionEnd.record(since: start)
        if case .success = $0 { completion(true) } else { completion(false) }
      }
    }
    coordinates = CoordinateUpdates(settings.coordinates, loop: loop) { [proposals] in proposals.propose($0) }
    let replicator = secondary.map {
      Replicator($0, store: store, loop: loop, logger: settings.logger) { [proposals] in
        proposals.proposeOrDefer($0, $1)
      }
    }
    accessControl = ACLLeaderTasks(
      settings.accessControl, replicator: replicator, store: store, loop: loop, proposals: proposals)
    initialRecords = PersistentDuty(proposals: proposals, loop: loop)
    entries = secondary.map {
      ConfigEntryReplicator(
        $0, datacenter: settings.datacenter, needsToken: settings.accessControl?.fallback == .deny, store: store,
        loop: loop, logger: settings.logger
      ) { [proposals] in proposals.proposeOrDefer($0, $1) }
    }
    gateways = GatewayController(datacenter: settings.datacenter, store: store, loop: loop) { [proposals] in
      proposals.propose($0)
    }
    authority = settings.authority.map {
      CAManager($0, datacenter: settings.datacenter, store: store, loop: loop, logger: settings.logger) {
        [proposals] in proposals.propose($0, $1)
      }
    }
    federation = settings.authority.map { _ in
      FederationTasks(
        datacenter: settings.datacenter, secondary, store: store, loop: loop, logger: settings.logger,
        proposals: proposals)
    }
    secondaryAuthority = secondary.flatMap { secondary in
      settings.authority.map {
        SecondaryAuthority(
          $0, secondary, store: store, loop: loop, logger: settings.logger, proposals: proposals)
      }
    }
  }

  /// Called when this server has become leader and applied all earlier entries.
  func startLeading() {
    let snapshot = store.current
    state.withLock { $0.isLeading = true }
    start(snapshot)
    settings.logger.info("cluster leadership acquired")
  }

  func stopLeading() {
    let wasLeading = state.withLock {
      let was = $0.isLeading
      $0.isLeading = false
      $0.tombstones.removeAll()
      $0.tombstoneTask?.cancel()
      $0.tombstoneTask = nil
      return was
    }
    sessions.stopLeading()
    coordinates.clear()
    accessControl.stopLeading()
    initialRecords.stop()
    authority?.stopLeading()
    secondaryAuthority?.stopLeading()
    federation?.stopLeading()
    gateways.stopLeading()
    entries?.stopLeading()
    if wasLeading { settings.logger.info("cluster leadership lost") }
  }

  /// Restarts the tasks after a restore: their data about the old state is invalid.
  func stateReplaced() {
    let isLeading = state.withLock {
      $0.tombstones.removeAll()
      return $0.isLeading
    }
    guard isLeading else { return }
    sessions.stopLeading()
    start(store.current)
    settings.logger.info("restored the state from a snapshot")
  }

  /// Restarts tasks that were waiting for outdated servers.
  func resume() {
    loop.execute { [self] in
      if state.withLock({ $0.isLeading }) { writeMissing() }
    }
  }

  private func start(_ snapshot: StateSnapshot) {
    writeMissing()
    sessions.startLeading(snapshot.sessions().value)
    recordDeletion(index: snapshot.tombstoneIndex)
  }

  /// Writes everything that a cluster must have and this one lacks.
  private func writeMissing() {
    accessControl.startLeading()
    writeInitialRecords()
    // The CA needs several commands, each waiting for the previous one.
    if let authority, proposals.canPropose(.certificateAuthority(CARequest(.incrementSerial))) {
      authority.startLeading()
      secondaryAuthority?.startLeading()
    }
    gateways.startLeading()
    entries?.startLeading()
    federation?.startLeading()
  }

  /// The configured entries (`config_entries.bootstrap`). Setting them on a leader writes the missing ones immediately.
  var initialConfigEntries: [ConfigEntry] {
    get { state.withLock { $0.initialConfigEntries } }
    set {
      let isLeading = state.withLock { state in
        state.initialConfigEntries = newValue
        return state.isLeading
      }
      if isLeading { writeInitialRecords() }
    }
  }

  private func writeInitialRecords() { initialRecords.perform { [weak self] in self?.missingRecords() ?? [] } }

  private func missingRecords() -> [Command] {
    let snapshot = store.current
    var commands: [Command] = []
    if snapshot.autopilotConfiguration == nil {
      commands.append(AutopilotSetConfiguration(settings.autopilot).command(in: settings.datacenter))
    }
    for entry in initialConfigEntries where snapshot.configEntry(entry.kind, entry.name).value == nil {
      var request = ConfigEntryRequest(.upsertIfUnchanged, entry)
      request.datacenter = settings.datacenter
      commands.append(.configEntry(request))
    }
    return commands
  }

  /// Called after each batch, on the thread that applies it.
  func applied(_ batch: AppliedBatch) {
    guard state.withLock({ $0.isLeading }) else { return }
    for id in batch.destroyedSessions { sessions.disarm(id) }
    if !batch.createdSessions.isEmpty {
      let snapshot = store.current
      for id in batch.createdSessions {
        if let session = snapshot.session(id).value { sessions.arm(session) }
      }
    }
    if batch.changedTokens { accessControl.tokensChanged() }
    if batch.changedEntries { gateways.entriesChanged() }
    guard batch.deletionIndex > 0 else { return }
    let newest = store.current.tombstoneIndex
    if newest >= batch.deletionIndex { recordDeletion(index: newest) }
  }

  private func recordDeletion(index: UInt64) {
    guard index > 0 else { return }
    state.withLock {
      $0.tombstones.recordDeletion(index: index, now: now())
      scheduleTombstones(&$0)
    }
  }

  private func scheduleTombstones(_ state: inout State) {
    guard state.tombstoneTask == nil, let deadline = state.tombstones.nextDeadline else { return }
    let now = now()
    let delay = Int64(clamping: deadline > now ? deadline - now : 0)
    state.tombstoneTask = loop.scheduleTask(in: .nanoseconds(delay)) { [weak self] in self?.reapTombstones() }
  }

  private func reapTombstones() {
    let index = state.withLock {
      $0.tombstoneTask = nil
      let index = $0.tombstones.expired(now: now())
      scheduleTombstones(&$0)
      return $0.isLeading ? index : nil
    }
    guard let index else { return }
    var request = TombstoneRequest()
    request.datacenter = settings.datacenter
    request.op = "reap"
    request.reapIndex = index
    proposals.propose(.tombstone(request)) { [start = MetricClock.now] _ in
      ServerMetrics.reapTombstones.record(since: start)
    }
  }
}
