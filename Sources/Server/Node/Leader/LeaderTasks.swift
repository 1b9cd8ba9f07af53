import Basics
import Logging
import Model
import NIOCore
import ProconsulACL
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulComparison
import ProconsulEnrollment
import ProconsulFederation
import ProconsulKernel
import ProconsulOperator
import ProconsulPeering
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulSubjects
import Synchronization

/// Runs the leader tasks of all subjects. `MemberReconciler` handles the members.
final class LeaderTasks: Sendable {
  /// The settings of the subjects, and the services and tasks that they have created.
  let components: Components
  private let tasks: [any LeaderTask]
  private let namespaces: NamespaceTasks
  private let loop: any EventLoop
  private let logger: Logger
  private let isLeading = Atomic(false)

  /// - Parameters:
  ///   - now: the clock of `loop`, in nanoseconds.
  ///   - holdsLease: whether this server may answer as the leader at this moment.
  init(
    settings: ServerNode.Settings, store: StateStore, secondary: SecondaryDatacenter? = nil, proposals: LeaderProposals,
    loop: any EventLoop, now: @escaping @Sendable () -> UInt64 = MonotonicClock.now,
    wallClock: @escaping @Sendable () -> Timestamp = WallClock.now,
    holdsLease: @escaping @Sendable () -> Bool = { true }, datacenters: FederatedDatacenters? = nil,
    comparer: (any StateComparing)? = nil, upgradeHost: (any UpgradeHost)? = nil, releases: AgentReleases? = nil
  ) {
    var context = LeaderContext(
      datacenter: settings.datacenter, store: store, proposals: proposals, secondary: secondary, loop: loop,
      logger: settings.logger, now: now, holdsLease: holdsLease, components: settings.makeComponents())
    context.wallClock = wallClock
    context.components[FederatedDatacenters.self] = datacenters
    context.components[(any StateComparing).self] = comparer
    context.components[(any UpgradeHost).self] = upgradeHost
    context.components[AgentReleases.self] = releases
    for subject in Subjects.all {
      subject.addLeaderTasks(to: &context)
      subject.addNamespaceTasks(to: &context)
    }
    components = context.components
    namespaces = NamespaceTasks(context)
    tasks = context.tasks + [namespaces]
    self.loop = loop
    logger = settings.logger
  }

  /// `components`, with the tasks of the given namespace in place of the default namespace's tasks.
  func components(in scope: Scope) -> Components {
    scope.isDefault ? components : namespaces.components(in: scope) ?? components
  }

  /// Called when this server has become leader and applied all earlier entries.
  func startLeading() {
    isLeading.store(true, ordering: .sequentiallyConsistent)
    for task in tasks { task.startLeading() }
    logger.info("cluster leadership acquired")
  }

  func stopLeading() {
    let wasLeading = isLeading.exchange(false, ordering: .sequentiallyConsistent)
    for task in tasks { task.stopLeading() }
    if wasLeading { logger.info("cluster leadership lost") }
  }

  /// Restarts the tasks after a restore: their data about the old state is invalid.
  func stateReplaced() {
    guard isLeading.load(ordering: .sequentiallyConsistent) else { return }
    for task in tasks { task.stateReplaced() }
    logger.info("restored the state from a snapshot")
  }

  /// Restarts tasks that were waiting for outdated servers.
  func resume() {
    loop.execute { [self] in
      guard isLeading.load(ordering: .sequentiallyConsistent) else { return }
      for task in tasks { task.resume() }
    }
  }

  /// Called after each batch, on the thread that applies it.
  func applied(_ batch: AppliedBatch) {
    guard isLeading.load(ordering: .sequentiallyConsistent) else { return }
    for task in tasks { task.applied(batch) }
  }
}

extension ServerNode.Settings {
  /// The settings by their types, as subjects look them up.
  fileprivate func makeComponents() -> Components {
    var components = Components()
    components[SessionSettings.self] = SessionSettings(minimumTTL: sessionTTLMinimum)
    components[AutopilotConfiguration.self] = autopilot
    components[DefaultIntention.self] = DefaultIntention(allows: allowsIntentionsByDefault)
    components[VirtualIPRanges.self] = virtualIPRanges
    components[CoordinateBatching.self] = coordinates
    components[AccessControlSettings.self] = accessControl
    components[LoginService.self] = accessControl.map { _ in LoginService(providers, logger: logger) }
    if var authority {
      authority.gatewayHosts = { [datacenter, domain = authority.domain] service, state in
        state.dnsNames(ofGateway: service, datacenter: datacenter, domain: domain)
      }
      components[AuthoritySettings.self] = authority
    }
    components[AutoConfigService.self] = autoConfiguration
    components[(any EnrollmentHost).self] = enrollment
    components[MeshPreviewer.self] = previewer
    components[PeeringSettings.self] = peering
    components[Tenancy.self] = Tenancy(isEnabled: hasTenancy)
    components[[ConfigEntry].self] = initialConfigEntries
    return components
  }
}
