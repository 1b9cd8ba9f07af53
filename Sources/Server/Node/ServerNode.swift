package import Logging
package import Model
package import NIOCore
package import ProconsulACL
package import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulCA
package import ProconsulEnrollment
import ProconsulFederation
package import ProconsulKernel
package import ProconsulOperator
package import ProconsulOutbound
package import ProconsulPeering
package import ProconsulRaft
package import ProconsulStore
package import ProconsulSubjectAPI
import Synchronization

/// A server: the replicated state, Raft, and the tasks of a leader.
package final class ServerNode: Sendable {
  package struct Settings: Sendable {
    package var datacenter: String
    /// This server as a gossip member.
    package var member: ClusterMember
    package var sessionTTLMinimum = GoDuration.seconds(10)
    package var logger: Logger
    /// Nil for a server that stores nothing.
    package var dataDirectory: String?
    package var temporaryDirectory: String { dataDirectory ?? "/tmp" }
    /// The autopilot configuration of a new cluster.
    package var autopilot = AutopilotConfiguration()
    package var requestLimits = RequestLimits()
    /// Nil admits everything.
    package var overload: Overload?
    package var coordinates = CoordinateBatching()
    /// The primary datacenter, for replication; nil in the primary itself.
    package var primary: PrimaryDatacenter?
    /// Whether `primary_datacenter` names this datacenter, which is also the primary if the option is not set.
    package var isNamedPrimary = false
    /// Nil without ACLs.
    package var accessControl: AccessControlSettings?
    /// The transport to identity providers, for logins.
    package var providers: any ProviderTransport = NoProviders()
    /// Nil without a service mesh and its CA.
    package var authority: AuthoritySettings?
    /// Whether mesh services may connect without a matching intention.
    package var allowsIntentionsByDefault = true
    /// The ranges of virtual IPs that this server stores when it becomes the leader.
    package var virtualIPRanges = VirtualIPRanges()
    /// Config entries that are created if missing; existing ones are kept.
    package var initialConfigEntries: [ConfigEntry] = []
    /// Nil if `auto_config` is disabled.
    package var autoConfiguration: AutoConfigService?
    /// What enrollment needs from the agent; nil where no machine can enroll, as in simulations.
    package var enrollment: (any EnrollmentHost)?
    /// Nil where no proxies are configured, as in simulations.
    package var previewer: MeshPreviewer?
    /// The setting `tenancy.enabled`.
    package var hasTenancy = false
    /// Nil if cluster peering is disabled.
    package var peering: PeeringSettings? = PeeringSettings()
    /// The `SubjectSettings`, keyed by type. A subject without an entry uses its defaults.
    package var subjects = Components()
    /// The attachment file that is stored next to the snapshots; nil without a data directory.
    package var attachment: AttachmentFile?
    /// See `ServerTaskContext`.
    package var localFile: @Sendable (SnapshotAttachment) -> AttachmentFile? = { _ in nil }
    package var comparison = ComparisonSettings()
    /// Ends the process after an unrecoverable error.
    package var stop: @Sendable (_ reason: String) -> Never = { fatalError($0) }

    package init(datacenter: String, member: ClusterMember, logger: Logger) {
      self.datacenter = datacenter
      self.member = member
      self.logger = logger
    }
  }

  package let settings: Settings
  package let store: StateStore
  package let raft: RaftNode
  package let raftID: ServerID
  let leaderTasks: LeaderTasks
  let memberReconciler: MemberReconciler
  private let leaderLogger: LeaderChangeLogger
  private let watchdog: StallWatchdog
  let serverTasks: ServerTasks
  /// The members of this agent's gossip pools.
  package let members: MemberTable
  let leadership: Leadership
  let fences = Mutex(WriteFences())
  let hasMesh: Bool
  let writeRates = Mutex(WriteRates())
  /// Set once this server has caught up with a leader, or has been the leader.
  let hasCaughtUp = Latch()
  package let comparedState: ComparedState
  package let comparer: StateComparer
  private let upgradeHost: ServerUpgradeHost
  package let limiter: RequestLimiter
  package let throttles: ThrottleEnforcer
  package let callers = CallerSamples()
  package let blockedRegistrations = BlockedRegistrations()
  let watchTurns = LoopTurns.forWatches()
  let syncQueue = SyncQueue()
  let confirmations: LeaderConfirmations
  /// Runs the writes that set `WriteRequest.waitsForItsTurn`, one at a time.
  let turns = SyncQueue(runningMax: 1)
  /// Resolves tokens from this server's state; nil without ACLs.
  package let tokens: TokenResolver?
  /// The link to the primary datacenter; nil in the primary itself.
  package let secondary: SecondaryDatacenter?
  /// Waits until this server has caught up with the leader.
  package let catchUp: CatchUp
  /// Resolves the tokens of requests, including those that only the leader or the primary datacenter has yet. With
  /// `acl.dry_run`, denials are only logged.
  package let access: (any AuthorizerResolver)?

  /// Opens the log, recovers the state and starts Raft.
  ///
  /// - Parameters:
  ///   - members: the gossip pools. This server is added.
  ///   - storage: stores the log, the term and snapshots.
  ///   - transport: sends Raft messages; nil for a server without peers.
  ///   - loop: runs the leader's timers.
  /// - Throws: `RaftError` if the stored data is unusable. Nothing is changed then.
  package init(
    settings: Settings, members: MemberTable? = nil, raftOptions: RaftOptions, storage: RaftStorage,
    transport: (any RaftTransport)? = nil, loop: any EventLoop
  ) throws(RaftError) {
    let members = members ?? MemberTable(datacenter: settings.datacenter)
    members.put(settings.member)
    self.members = members
    self.settings = settings
    hasMesh = settings.authority != nil
    limiter = RequestLimiter(settings.requestLimits, logger: settings.logger)
    let store = StateStore()
    let throttles = ThrottleEnforcer()
    self.throttles = throttles
    let tokens = settings.accessControl.map {
      TokenResolver($0, datacenter: settings.datacenter) { store.current }
    }
    self.tokens = tokens
    let secondary = (settings.primary ?? settings.accessControl?.primary).map {
      SecondaryDatacenter($0, datacenter: settings.datacenter) { store.current }
    }
    self.secondary = secondary
    let leadership = Leadership()
    let catchUp = CatchUp(on: loop)
    self.catchUp = catchUp
    access = tokens.map { own in
      let federated = secondary.map { FederatedTokenResolver(own, $0, datacenter: settings.datacenter, on: loop) }
      let resolver = CatchUpTokenResolver(own, or: federated ?? own, catchUp) {
        // Without token replication, no tokens arrive through the log.
        !leadership.isLeading && secondary?.allowsLocalTokens ?? true
      }
      return own.settings.isDryRun ? DryRun.resolver(resolver, logger: settings.logger) : resolver
    }
    let proposals = LeaderProposals(logger: settings.logger) { members.outdatedServers(for: $0)?.description }
    let comparedState = ComparedState(settings.comparison, logger: settings.logger)
    self.comparedState = comparedState
    comparer = StateComparer(comparedState, settings.comparison, members: members, logger: settings.logger)
    upgradeHost = ServerUpgradeHost(members: members, comparer: comparer, dataDirectory: settings.dataDirectory)
    let leaderTasks = LeaderTasks(
      settings: settings, store: store, secondary: secondary, proposals: proposals, loop: loop,
      holdsLease: { leadership.isLeading }, datacenters: FederatedDatacenters { members.datacenters },
      comparer: comparer, upgradeHost: upgradeHost, releases: members.releases)
    let memberReconciler = MemberReconciler(
      settings: settings, lease: raftOptions.settings.leaderLeaseTimeout, store: store, members: members, loop: loop,
      propose: { proposals.propose($0) })
    self.store = store
    self.leaderTasks = leaderTasks
    self.memberReconciler = memberReconciler
    self.leadership = leadership
    leaderLogger = LeaderChangeLogger(members: members, on: loop, logger: settings.logger)
    watchdog = StallWatchdog(logger: settings.logger)
    serverTasks = ServerTasks(
      ServerTaskContext(
        store: store, settings: settings.subjects, attachment: settings.attachment, localFile: settings.localFile,
        throttles: throttles, logger: settings.logger))
    raftID = raftOptions.id
    let stopLeading = { @Sendable in
      leadership.lost()
      memberReconciler.stopLeading()
      leaderTasks.stopLeading()
    }
    raft = try RaftNode(
      options: raftOptions, storage: storage,
      machine: CommandApplier(
        store: store, tasks: serverTasks, compared: comparedState, members: members, logger: settings.logger,
        stop: settings.stop
      ) {
        if comparedState.applied($0) {
          stopLeading()
          store.restartReaders()
        }
        leaderTasks.applied($0)
      },
      transport: transport, lease: leadership.lease,
      observeLeadership: { [hasCaughtUp] change in
        switch change {
        // A suspended server must not lead; `StateComparer` transfers the leadership.
        case .gained where comparedState.isSuspended: break
        case .gained(let term):
          hasCaughtUp.set()
          leaderTasks.startLeading()
          memberReconciler.startLeading()
          leadership.acquired(term: term)
        case .lost: stopLeading()
        }
      })
    confirmations = LeaderConfirmations { [raft] in raft.verifyLeader(completion: $0) }
    tokens?.refuseTokens { [weak raft, hasCaughtUp] in !hasCaughtUp.isSet && raft?.isSetBack == true }
    proposals.start(
      { [raft, members] in raft.propose($0, among: members, completion: $1) },
      resume: { [weak leaderTasks] in leaderTasks?.resume() })
    members.observeServers { [weak proposals] in proposals?.membersChanged() }
    members.observeIncompatible { [weak proposals] in proposals?.membersChanged() }
    members.setSnapshotSender { [weak raft] in raft?.replaceState(of: $0) }
    if secondary == nil {
      // Datacenters may share a WAN pool without replicating. A secondary publishes its state in its primary.
      members.setSecondaries { [isNamed = settings.isNamedPrimary] in
        isNamed || store.current.federationState(of: $0).value != nil
      } observer: { [weak proposals] in
        proposals?.membersChanged()
      }
    }
    memberReconciler.start(raft)
    leaderLogger.start(raft)
    watchdog.start(raft, on: loop)
    serverTasks.start(on: loop)
    comparer.start(raft, on: loop)
    upgradeHost.start(raft)
  }

  /// Whether damage has set the state back, so that this server cannot tell which tokens are valid.
  package var isSetBack: Bool { tokens != nil && !hasCaughtUp.isSet && raft.isSetBack }

  /// Nil if cluster peering is disabled.
  package var peerings: PeeringManager? { leaderTasks.components[PeeringManager.self] }

  package var formatRaiser: FormatRaiser { leaderTasks.components.required(FormatRaiser.self) }

  /// Nil without `Settings.enrollment`.
  package var enrollmentLeader: EnrollmentLeader? { leaderTasks.components[EnrollmentLeader.self] }

  /// Waits for the entries that the leader has logged so far.
  ///
  /// - Returns: whether this server has all of those entries.
  package func catchUpWithLeader() async -> Bool { isLeader ? true : await catchUp.wait() && answersStaleReads }

  /// For configuration reloads.
  package func setRequestLimits(_ limits: RequestLimits) { limiter.set(limits) }

  /// For configuration reloads.
  package func setSubjectSettings(_ settings: Components) { serverTasks.reload(settings) }

  /// Sets the config entries that are created if missing; for configuration reloads.
  package func setInitialConfigEntries(_ entries: [ConfigEntry]) {
    leaderTasks.components.required(BootstrapEntries.self).entries = entries
  }

  /// The state of ACL replication. Only a leader knows it.
  package var replicationStatus: ACLReplicationStatus { aclTasks.replicationStatus }

  /// Why replication from the primary datacenter keeps failing; empty unless this server leads a secondary one.
  package var replicationFailures: [String] { secondary?.replicationFailures ?? [] }

  private var aclTasks: ACLLeaderTasks { leaderTasks.components.required(ACLLeaderTasks.self) }

  /// Sets the token for requests to the primary datacenter; no effect in the primary itself.
  package func setReplicationToken(_ secret: Secret) {
    guard let secondary, secondary.replicationToken != secret else { return }
    secondary.replicationToken = secret
    aclTasks.replicationTokenChanged()
  }

  /// Whether this server may answer as the leader. It is checked against the clock, so it ends even if Raft's threads are stuck.
  package var isLeader: Bool { leadership.isLeading }

  /// Calls `observer` whenever this server becomes leader, and immediately if it already is.
  package func observeLeadership(_ observer: @escaping @Sendable () -> Void) { leadership.observe(observer) }

  /// Call it before the server's connections are closed; otherwise the log would report a lost leader.
  package func willShutDown() {
    leaderLogger.stop()
    watchdog.stop()
    comparer.stop()
    upgradeHost.stop()
  }

  /// Stops Raft. All acknowledged writes are on disk.
  package func shutdown() {
    willShutDown()
    leadership.lost()
    memberReconciler.stopLeading()
    leaderTasks.stopLeading()
    raft.shutdown()
    serverTasks.stop()
  }
}
