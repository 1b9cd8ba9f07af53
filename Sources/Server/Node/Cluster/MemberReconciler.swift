import Basics
import Logging
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulKernel
import ProconsulOperator
import ProconsulRaft
import ProconsulStore
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// Reconciles the gossip members with the catalog and the Raft configuration while this server leads.
///
/// It always compares the actual with the desired state and repeats that until they match, so nothing is lost with a failed
/// command or a change of leaders.
final class MemberReconciler: Sendable {
  /// Interval of full reconciliation, which covers missed events.
  static let period = TimeAmount.seconds(60)
  /// Delay before the catalog is checked again after a change.
  static let recheckDelay = TimeAmount.seconds(1)
  /// Interval of autopilot's health checks.
  static let healthPeriod = TimeAmount.seconds(2)
  static let removalPeriod: UInt64 = 5
  /// Servers that responded to the leader within this time count as alive, whatever gossip says.
  static let heardWithin = Duration.seconds(5)

  private struct State {
    var isLeading = false
    var raft: (any RaftControl)?
    var watchingSince = Timestamp()
    var tasks: [RepeatedTask] = []
    var autopilot = AutopilotState()
    var healthRounds: UInt64 = 0
    /// Pending changes of the Raft configuration, to avoid duplicates: autopilot's by server, and the one that follows from the
    /// members.
    var changing: Set<ServerID> = []
    var isAdjusting = false
    /// Whether an identity for the cluster has been proposed, and has no result yet.
    var isIdentifying = false
    /// Whether a change of the Raft configuration has to be retried without a new event.
    var isPending = false
    var incompatible = IncompatibleServers()
  }

  private let settings: ServerNode.Settings
  private let lease: Duration
  private let store: StateStore
  private let members: MemberTable
  private let loop: any EventLoop
  private let propose: @Sendable (Command) -> Void
  private let now: @Sendable () -> Timestamp
  private let newIdentity: @Sendable () -> HistoryIdentity
  private let state = Mutex(State())

  /// - Parameter now: a monotonic clock, since autopilot measures how long servers have been stable.
  init(
    settings: ServerNode.Settings, lease: Duration, store: StateStore, members: MemberTable, loop: any EventLoop,
    now: @escaping @Sendable () -> Timestamp = MonotonicWallClock.now,
    newIdentity: @escaping @Sendable () -> HistoryIdentity = HistoryIdentity.random,
    propose: @escaping @Sendable (Command) -> Void
  ) {
    self.newIdentity = newIdentity
    self.settings = settings
    self.lease = lease
    self.store = store
    self.members = members
    self.loop = loop
    self.now = now
    self.propose = propose
    members.observe { [weak self] change in
      guard let self else { return }
      loop.execute { self.memberChanged(change) }
    }
    members.observePartitions { [weak self] scope, change in
      guard let self else { return }
      let member =
        switch change {
        case .changed(let member), .forgotten(let member): member
        }
      loop.execute { if self.isLeading { self.reconcile(member, self.store.current.in(scope)) } }
    }
  }

  /// Sets the Raft node, which is created after this object.
  func start(_ raft: any RaftControl) {
    let isLeading = state.withLock {
      $0.raft = raft
      return $0.isLeading
    }
    if isLeading { loop.execute { self.reconcileAll() } }
  }

  func startLeading() {
    let now = now()
    state.withLock { state in
      guard !state.isLeading else { return }
      state.isLeading = true
      state.watchingSince = now
      state.autopilot = AutopilotState()
      state.tasks = [
        loop.scheduleRepeatedTask(initialDelay: Self.period, delay: Self.period) { [weak self] _ in
          self?.reconcileAll(removesReaped: true)
        },
        loop.scheduleRepeatedTask(initialDelay: Self.healthPeriod, delay: Self.healthPeriod) { [weak self] _ in
          self?.updateHealth()
        },
      ]
    }
    loop.execute { self.reconcileAll() }
  }

  func stopLeading() {
    let tasks = state.withLock { state in
      state.isLeading = false
      state.changing = []
      state.isAdjusting = false
      state.incompatible = IncompatibleServers()
      defer { state.tasks = [] }
      return state.tasks
    }
    members.setIncompatible([])
    for task in tasks { task.cancel() }
  }

  private var isLeading: Bool { state.withLock { $0.isLeading && $0.raft != nil } }

  private func reconciliation(in scope: Scope) -> MemberReconciliation {
    MemberReconciliation(
      datacenter: settings.datacenter, ownName: scope.isDefault ? settings.member.name : "", scope: scope)
  }

  // MARK: members

  private func memberChanged(_ change: MemberChange) {
    guard isLeading else { return }
    switch change {
    case .changed(let member):
      reconcile(member, store.current)
      adjustMembership()
    case .forgotten(let member):
      reconcile(member, store.current)
      if let server = ServerMember(member),
        let change = membership?.change(afterLeaving: server, among: members.servers)
      {
        apply(change, to: server.id)
      }
    }
  }

  /// Reconciles all members.
  ///
  /// - Parameter removesReaped: false for a new leader: after a restart of all servers it may not know the whole pool yet.
  func reconcileAll(removesReaped: Bool = false) {
    guard isLeading else { return }
    let start = MetricClock.now
    defer { ServerMetrics.reconcile.record(since: start) }
    let snapshot = store.current
    let members = members.members()
    for member in members { reconcile(member, snapshot) }
    adjustMembership()
    for scope in snapshot.tables.partitions.dropFirst() {
      reconcileAll(in: snapshot.in(scope), removesReaped: removesReaped)
    }
    // Before gossip has synchronised, all nodes would look reaped.
    guard removesReaped, members.contains(where: { $0.name.isSameName(as: settings.member.name) }) else { return }
    for command in reconciliation(in: .default).reapedNodes(among: members, in: snapshot) { propose(command) }
  }

  private func reconcileAll(in partition: StateSnapshot, removesReaped: Bool) {
    let members = members.members(ofPartition: partition.scope)
    for member in members { reconcile(member, partition) }
    guard removesReaped, partition.tables.isWritable(partition.scope) else { return }
    for command in reconciliation(in: partition.scope).reapedNodes(among: members, in: partition) { propose(command) }
  }

  /// Reconciles the node with the member's name. Another member may have that name by now.
  private func reconcile(_ member: ClusterMember, _ snapshot: StateSnapshot, rechecks: Bool = true) {
    let start = MetricClock.now
    defer { ServerMetrics.reconcileMember.record(since: start) }
    let scope = snapshot.scope
    guard snapshot.tables.isWritable(scope) else { return }
    let reconciliation = reconciliation(in: scope)
    var claimants = members.claimants(of: member.name, inPartition: scope)
    // For this cluster, a server of another one is as good as failed.
    let others = scope.isDefault ? members.otherServers : []
    for place in claimants.indices where claimants[place].status == .alive {
      if others.contains(where: { $0.name == claimants[place].name }) { claimants[place].status = .failed }
    }
    let commands =
      claimants.isEmpty
      ? reconciliation.commands(forForgotten: member, in: snapshot)
      : reconciliation.commands(for: claimants, in: snapshot)
    for command in commands { propose(command) }
    guard rechecks, !commands.isEmpty else { return }
    log(claimants.first { $0.status == .alive } ?? claimants.last, of: member.name, in: scope)
    // Events that arrived before these commands were applied were compared with the old catalog.
    loop.scheduleTask(in: Self.recheckDelay) { [weak self] in
      guard let self, isLeading else { return }
      reconcile(member, store.current.in(scope), rechecks: false)
    }
  }

  /// Logs a change of a node in the catalog.
  ///
  /// - Parameter member: the current member with this name; nil if it was reaped.
  private func log(_ member: ClusterMember?, of name: String, in scope: Scope) {
    var fields: Logger.Metadata = ["member": "\(name)", "partition": "\(scope.partition)"]
    switch member?.status {
    case .alive: settings.logger.info("member joined, marking health alive", metadata: fields)
    case .failed: settings.logger.info("member failed, marking health critical", metadata: fields)
    case .left, nil:
      if store.current.in(scope).hasCentralMaintenance(on: name) {
        return settings.logger.info("member left during central maintenance, marking health critical", metadata: fields)
      }
      fields["reason"] = member == nil ? "reaped" : "left"
      settings.logger.info("deregistering member", metadata: fields)
    case .leaving?, ClusterMember.Status.none?: break
    }
  }

  // MARK: Raft

  private var membership: RaftMembership? {
    state.withLock { $0.raft }.map { raft in
      let peers = raft.currentStatus.peers
      let limit = min(lease, decisions.configuration.lastContactThreshold.duration)
      let stuck = state.withLock { $0.autopilot.servers.filter(\.isStuck).map(\.id) }
      return RaftMembership(
        ownID: raft.ownID, configuration: raft.latestConfiguration,
        heard: Set(peers.filter { $0.lastContact <= Self.heardWithin }.map(\.id)),
        // A new leader counts the time since the last contact from its election, even for a peer that has never responded.
        silent: Set(peers.filter { $0.lastContact > limit || $0.matchIndex == 0 }.map(\.id) + stuck))
    }
  }

  /// Adjusts the Raft configuration to the members, one change at a time. Failed and blocked changes are retried with the next
  /// health check.
  private func adjustMembership() {
    guard isLeading, let membership else { return }
    for command in ConsulFeatureFlags.missing(in: store.current, for: members.servers) { propose(command) }
    identifyCluster(membership.configuration)
    let incompatible = incompatible(of: membership.configuration)
    let servers = members.servers.filter { !incompatible.contains($0.id) } + members.formerServers
    let change = membership.nextChange(among: servers)
    let raft = state.withLock { state -> (any RaftControl)? in
      guard !state.isAdjusting else { return nil }
      state.isPending = change == nil && (membership.isBlocked(among: servers) || !incompatible.isEmpty)
      state.isAdjusting = change != nil && state.raft != nil
      return state.raft
    }
    guard let change, let raft else { return }
    raft.change(change) { [self] result in
      state.withLock { state in
        state.isAdjusting = false
        if case .failure = result { state.isPending = true }
      }
      switch result {
      case .success: loop.execute { self.adjustMembership() }
      case .failure(let error):
        settings.logger.warning(
          "failed to change the Raft configuration", metadata: ["change": "\(change)", "error": "\(error)"])
      }
    }
  }

  /// Gives an identity to a cluster that several servers have bootstrapped, or that an earlier release has created.
  private func identifyCluster(_ configuration: RaftConfiguration) {
    guard members.ownCluster?.id == "",
      let identity = HistoryIdentity.proposal(
        for: configuration, among: members.servers + members.otherServers, new: newIdentity()),
      let raft = state.withLock({ exchange(&$0.isIdentifying, with: true) ? nil : $0.raft })
    else { return }
    raft.identify(as: identity) { [self] _ in state.withLock { $0.isIdentifying = false } }
  }

  /// New servers that cannot be added because they do not support something in the state.
  private func incompatible(of configuration: RaftConfiguration) -> Set<ServerID> {
    let newcomers = members.outdatedServers.filter { $0.status == .alive && configuration.server($0.id) == nil }
    let current = store.current
    let entries = newcomers.isEmpty ? [] : current.configEntries(ConfigEntryKind.allCases).value
    // The log does not matter: a server that cannot apply its entries receives a snapshot instead.
    var features = entries.flatMap(\.restoredFeatures)
    if !newcomers.isEmpty { features += Subjects.snapshotFormat.recordFeatures(in: current) }
    let (ids, reasons) = state.withLock { state in
      let reasons = state.incompatible.update(newcomers, features: features, format: current.tables.format)
      return (state.incompatible.ids, reasons)
    }
    members.setIncompatible(ids)
    for reason in reasons {
      settings.logger.error(
        "a server cannot take part in consensus",
        metadata: [
          "reason": "\(reason)",
          "remedy": "\(reason.remedy)",
        ])
    }
    return ids
  }

  private func apply(_ change: ConfigurationChange, to id: ServerID) {
    guard let raft = state.withLock({ $0.raft }), state.withLock({ $0.changing.insert(id).inserted }) else { return }
    raft.change(change) { [self] result in
      if case .failure(let error) = result {
        settings.logger.warning(
          "failed to change the Raft configuration", metadata: ["server": "\(id)", "error": "\(error)"])
      }
      state.withLock { _ = $0.changing.remove(id) }
    }
  }

  // MARK: autopilot

  /// The current health and roles of the servers. `StableSince` is kept while a server's health does not change.
  func currentHealth() -> AutopilotState { decisions.plan(observe(), now: now()).state }

  private var decisions: AutopilotDecisions {
    AutopilotDecisions(
      configuration: store.current.autopilotConfiguration?.value ?? AutopilotConfiguration(),
      watchingSince: state.withLock { $0.watchingSince }, expectedServers: members.servers.map(\.expect).max() ?? 0)
  }

  private func observe() -> AutopilotState {
    guard let raft = state.withLock({ $0.raft }) else { return AutopilotState() }
    let status = raft.currentStatus
    let configuration = decisions.configuration
    let observations = status.latestConfiguration.servers.map { server in
      let member = members.member(ofNode: server.id)
      var observation = ServerObservation(server, status, ownID: raft.ownID, member: member)
      if let member { observation.readTags(of: member, configuration, in: store.current) }
      return observation
    }
    return state.withLock { state in
      state.autopilot = state.autopilot.next(
        observations, leader: status.leader?.id ?? "", configuration: configuration, now: now())
      return state.autopilot
    }
  }

  private func take(_ step: VoterPlan.Step, _ health: AutopilotState) {
    switch step {
    case .promote(let id):
      guard let server = health.servers.first(where: { $0.id == id }) else { return }
      settings.logger.info("promoting a server to voter", metadata: ["server": "\(id)"])
      apply(.addVoter(id: id, address: server.observation.address), to: id)
    case .demote(let id):
      // The plan was made without a change that is still under way.
      guard state.withLock({ $0.changing.isEmpty }) else { return }
      settings.logger.info("demoting a server to non-voter", metadata: ["server": "\(id)"])
      apply(.demoteVoter(id: id), to: id)
    case .transferLeadership(let id):
      settings.logger.info("transferring leadership to a server that should vote", metadata: ["server": "\(id)"])
      state.withLock { $0.raft }?.transferLeadership(to: id) { [logger = settings.logger] result in
        guard case .failure(let error) = result else { return }
        logger.warning("failed to transfer leadership", metadata: ["error": "\(error)"])
      }
    }
  }

  private func updateHealth() {
    guard isLeading else { return }
    if state.withLock({ $0.isPending }) || members.ownCluster?.id == "" { adjustMembership() }
    if members.hasConsulServers, let copy = store.current.keyCopy(for: members.outdatedPeers.map(\.software)) {
      propose(copy)
    }
    let health = observe()
    let round = state.withLock { state in
      state.healthRounds &+= 1
      return state.healthRounds
    }
    let decisions = decisions
    let steps = decisions.plan(health, now: now()).steps
    for step in steps { take(step, health) }
    // Removals count the voters as they were before a demotion.
    if case .demote = steps.first { return }
    guard round % Self.removalPeriod == 0 else { return }
    for id in decisions.removals(health) {
      settings.logger.info("removing a dead server", metadata: ["server": "\(id)"])
      apply(.removeServer(id: id), to: id)
      if let member = members.member(ofNode: id) { members.forceLeave(member.name) }
    }
  }
}
