package import Logging
import Model
package import NIOCore
import ProconsulBaseSubjects
package import ProconsulChecks
package import ProconsulKernel
import ProconsulSystem
import Synchronization

/// # LocalAgent
///
/// The agent's own services and checks, and their synchronisation with the catalog (anti-entropy).
///
///     definitions ── Registration ──▶ LocalState ──▶ API
///     (files, API,                     ▲      │
///      Persistence)      check results ┘      └─ Sync ──▶ catalog, through `Backend`
///
/// `State`, `Registration` and `SyncSchedule` are values without I/O; this class and its drivers connect them to timers, check
/// runners, files and servers. This module does not know HTTP requests, the permissions of tokens, or the caller.
///
/// Reads and check results take one short lock and never switch threads. Registrations change one at a time; with a data
/// directory they wait for the disk on their own queue.
package final class LocalAgent: Sendable {
  struct Core: Sendable {
    var state: LocalState
    var runners: [String: any RunningCheck] = [:]
    var statuses = StatusMemory()
    var tokens: AgentTokens
    /// Alias checks by the service that they follow, "" for the node.
    var aliases: [String: [AliasWatch]] = [:]
    var waiters: [String: [HashWaiter]] = [:]
    /// Observers of a service's registration, by service id.
    var observers: [String: [RegistrationObserver]] = [:]
    /// The ids of services with managed proxies, and the callback for changes to that set.
    var managed: Set<String> = []
    var managedObserver: (@Sendable () -> Void)?
    var lastNotice: UInt64 = 0
    var namespace = KnownNamespace()
    /// The blocking queries for the central configuration of proxies and gateways, by service id.
    var configurations: [String: RepeatedQuery<ServiceConfigurationGet>] = [:]
    /// The single timer for delayed outputs and for services to reap.
    var deadline: (at: UInt64, task: Scheduled<Void>)?
    /// When that timer last fired.
    var lastDeadline: UInt64 = 0
    var isStopped = false
  }

  /// Writes the data directory on its own queue.
  struct Disk: Sendable {
    let store: RegistrationStore
    let states: StateWriter
    let writer: WorkerThread
  }

  let settings: LocalAgentSettings
  let logger: Logger
  let loop: any EventLoop
  let core: Mutex<Core>
  let namespaces: LocalNamespaces
  /// Shared by all namespaces, because the leader keeps one epoch for each node.
  private let catalog: any CatalogAccess
  let disk: Disk?
  /// Initially `settings.discardsCheckOutput`.
  let discardsOutput: Atomic<Bool>
  let backend: any Backend
  /// The user events that reached this agent.
  package let events: UserEvents
  private let parts: Mutex<Parts>

  /// Parts that refer back to this object and are therefore created last.
  private struct Parts: Sendable {
    var checks: CheckEnvironment?
    var antiEntropy: AntiEntropy?
  }

  /// - Parameters:
  ///   - loop: runs timers and synchronisation.
  ///   - checks: creates the environment of all checks; its argument provides the health that alias checks follow.
  package convenience init(
    _ settings: LocalAgentSettings, backend: any Backend, on loop: any EventLoop, logger: Logger,
    checks: @escaping @Sendable (any AliasSource) -> CheckEnvironment
  ) {
    self.init(
      settings, backend: backend, catalog: BackendCatalog(backend: backend), on: loop, logger: logger, checks: checks)
  }

  /// Creates the local agent of a non-default namespace. Its files are in `namespaces/NAME`, which older releases
  /// ignore.
  convenience init(
    in scope: Scope, beside root: LocalAgent, isPersistent: Bool, checks: @escaping LocalNamespaces.Checks
  ) {
    var settings = root.settings
    settings.scope = scope
    settings.dataDirectory =
      isPersistent ? settings.dataDirectory.map { "\($0)/\(Self.namespacesFolder)/\(scope.namespace)" } : nil
    settings.node = root.node
    settings.tokens = root.tokens
    settings.discardsCheckOutput = root.discardsCheckOutput
    var logger = root.logger
    logger[metadataKey: "namespace"] = "\(scope)"
    self.init(
      settings, backend: root.backend, catalog: root.catalog, beside: root, on: root.loop, logger: logger,
      checks: checks)
  }

  static let namespacesFolder = "namespaces"

  init(
    _ settings: LocalAgentSettings, backend: any Backend, catalog: any CatalogAccess, beside root: LocalAgent? = nil,
    on loop: any EventLoop, logger: Logger, checks: @escaping LocalNamespaces.Checks
  ) {
    self.settings = settings
    self.catalog = catalog
    namespaces = root?.namespaces ?? LocalNamespaces(checks: checks)
    self.backend = backend
    self.loop = loop
    self.logger = logger
    discardsOutput = Atomic(settings.discardsCheckOutput)
    core = Mutex(
      Core(
        state: LocalState(node: settings.node, scope: settings.scope, hasTenancy: settings.hasTenancy),
        tokens: settings.tokens))
    disk = settings.dataDirectory.map { directory in
      let store = RegistrationStore(directory: directory, logger: logger)
      let writer = root?.disk?.writer ?? WorkerThread(name: "local-disk")
      return Disk(store: store, states: StateWriter(store, on: writer), writer: writer)
    }
    parts = Mutex(Parts())
    events = root?.events ?? UserEvents(logger: logger)
    let environment = checks(self)
    let antiEntropy = AntiEntropy(
      catalog, host: self, on: loop, logger: logger, interval: settings.comparisonInterval,
      clusterSize: settings.clusterSize)
    parts.withLock { $0 = Parts(checks: environment, antiEntropy: antiEntropy) }
    guard root == nil else { return }
    namespaces.root = self
    events.setAudience { [weak self] in self?.eventAudience ?? UserEventAudience() }
  }

  package var checkEnvironment: CheckEnvironment? { parts.withLock { $0.checks } }
  private var antiEntropy: AntiEntropy? { parts.withLock { $0.antiEntropy } }

  // MARK: Life

  /// Starts synchronisation. Call it after `load`.
  package func start() { signal(.started) }

  /// Reports that the servers elected a leader.
  package func serversAvailable() { signal(.serversAvailable) }

  /// Compares everything with the catalog as soon as possible, if ACLs have denied something.
  func retryDenied() { signal(.reloaded) }

  /// Nothing is synced between `pauseSync` and `resumeSync`; calls nest.
  package func pauseSync() { signal(.paused) }
  package func resumeSync() { signal(.resumed) }

  private func signal(_ event: SyncSchedule.Event) {
    signalOwn(event)
    if scope.isDefaultNamespace { namespaces.signal(event, on: loop) }
  }

  func signalOwn(_ event: SyncSchedule.Event) { antiEntropy?.signal(event) }

  /// Stops checks and synchronisation and waits until all changes are persisted. The agent's registrations stay in the catalog;
  /// the servers remove a node that leaves. Must not be called on an event loop.
  package func stop() {
    if scope.isDefaultNamespace { namespaces.stop() }
    antiEntropy?.signal(.stopped)
    let wasStopped = core.withLock { exchange(&$0.isStopped, with: true) }
    let (runners, waiters, configurations) = core.withLock { core in
      core.deadline?.task.cancel()
      core.deadline = nil
      core.aliases = [:]
      core.observers = [:]
      defer {
        core.runners = [:]
        core.waiters = [:]
        core.configurations = [:]
      }
      return (Array(core.runners.values), core.waiters.values.flatMap { $0 }, core.configurations.values)
    }
    for runner in runners { runner.stop() }
    for waiter in waiters { waiter.cancel() }
    for followed in configurations { followed.cancel() }
    core.withLock { $0.namespace.watch.take() }?.cancel()
    disk?.states.flush()
    if !wasStopped { disk?.writer.runAndWait { self.saveStatuses() } }
    parts.withLock { $0 = Parts() }
  }

  /// Whether the catalog has accepted or denied every local change.
  package var isSynced: Bool { pendingActions.isEmpty }

  package var syncCounters: SyncCounters { antiEntropy?.counters ?? SyncCounters() }

  /// Replaces the agent's own tokens.
  package func setTokens(_ tokens: AgentTokens) {
    let notices = core.withLock { core -> [@Sendable () -> Void]? in
      guard core.tokens != tokens else { return nil }
      core.tokens = tokens
      return core.observerNotices(Set(core.observers.keys))
    }
    guard let notices else { return }
    for notice in notices { notice() }
    for other in others { other.setTokens(tokens) }
    // Writes that were denied before may be allowed now.
    antiEntropy?.signal(.serversAvailable)
  }

  /// Replaces the node info. The next full sync writes it to the catalog.
  package func setNode(_ node: LocalNode) {
    for agent in inAllNamespaces { agent.core.withLock { $0.state.node = node } }
  }

  // MARK: Changing the state

  static var now: UInt64 { NIODeadline.now().uptimeNanoseconds }

  /// Changes the state and notifies its observers: alias checks, waiting clients, the catalog and the deadline timer.
  @discardableResult
  func change<R: Sendable>(_ body: (inout Core) throws(LocalAgentError) -> R) throws(LocalAgentError) -> R {
    var notices: [@Sendable () -> Void] = []
    var needsSync = false
    let result: Result<R, LocalAgentError> = core.withLock { core in
      let result: Result<R, LocalAgentError>
      do throws(LocalAgentError) {
        result = .success(try body(&core))
      } catch {
        result = .failure(error)
      }
      let changes = core.state.takeChanges()
      needsSync = changes.needsSync
      guard !changes.services.isEmpty else { return result }
      namespaces.revision.add(1, ordering: .sequentiallyConsistent)
      notices = core.aliasNotices(changes.services) + core.waiterNotices(changes.services)
      notices += core.observerNotices(changes.services) + core.managedNotices(changes.services)
      notices += followConfigurations(of: changes.services, &core)
      if settings.hasTenancy, changes.services.contains("") {
        notices.append { [self] in for other in others { other.takeNodeChecks(from: self) } }
      }
      return result
    }
    for notice in notices { notice() }
    if needsSync { antiEntropy?.signal(.changed) }
    return try result.get()
  }

  // MARK: Deadlines

  /// Nanoseconds until reaping a service is retried after a disk error.
  private static let reapRetry: UInt64 = 60_000_000_000

  /// Minimum nanoseconds between scans of all checks for due deadlines: with many checks something is always due.
  private static let deadlineInterval: UInt64 = 1_000_000_000

  /// Makes sure that the timer fires soon after `time`.
  func wake(by time: UInt64) {
    let old = core.withLock { core -> Scheduled<Void>? in
      guard !core.isStopped else { return nil }
      let time = core.lastDeadline == 0 ? time : max(time, core.lastDeadline &+ Self.deadlineInterval)
      if let deadline = core.deadline, deadline.at <= time { return nil }
      let old = core.deadline?.task
      let task = loop.scheduleTask(deadline: .uptimeNanoseconds(time)) { [weak self] in
        guard let self else { return }
        deadlinePassed()
      }
      core.deadline = (time, task)
      return old
    }
    old?.cancel()
  }

  private func deadlinePassed() {
    let now = Self.now
    let minimum = settings.criticalServiceMinimum
    let reaped = core.withLock { core in
      core.deadline = nil
      core.lastDeadline = now
      return core.state.servicesToReap(now: now, minimum: minimum)
    }
    changeState { $0.releaseOutputs(now: now) }
    for id in reaped { reap(id) }
    // Services that are being reaped must not keep the timer busy.
    let next = core.withLock { core in
      core.state.nextDeadline(minimum: minimum, after: now)
    }
    if let next { wake(by: next) }
  }

  private func reap(_ id: String) {
    let report: @Sendable (Result<Void, LocalAgentError>) -> Void = { [weak self] result in
      guard case .failure(let error) = result, let self else { return }
      logger.error("failed to deregister critical service", metadata: ["service": "\(id)", "error": "\(error)"])
      wake(by: Self.now &+ Self.reapRetry)
    }
    perform(on: loop, report) { [self] () throws(LocalAgentError) in
      // The service may have recovered, or registered again, while this operation waited for earlier ones.
      let overdue = core.withLock {
        $0.state.overdueCheck(of: id, now: Self.now, minimum: settings.criticalServiceMinimum)
      }
      guard let overdue else { return [] }
      logger.info(
        "service has been critical for too long, deregistering it",
        metadata: ["service": "\(id)", "check": "\(overdue)"])
      return try removeWithSidecar(service: id)
    }
  }

  // MARK: Operations

  /// Changes registrations, one call at a time, and completes on `loop` once the change is also synced to the catalog, or
  /// cannot be synced for now. Completes before this call returns if nothing has to be written to the disk or the catalog and
  /// the caller is on `loop`.
  ///
  /// - Parameter work: returns what it changed.
  func perform(
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void,
    _ work: @escaping @Sendable () throws(LocalAgentError) -> [SyncSubject]
  ) {
    let run: @Sendable () -> Result<[SyncSubject], LocalAgentError> = { [self] in
      namespaces.operations.withLock { _ in
        do throws(LocalAgentError) {
          return .success(try work())
        } catch {
          return .failure(error)
        }
      }
    }
    let finish: @Sendable (Result<[SyncSubject], LocalAgentError>) -> Void = { [self] result in
      switch result {
      case .success(let subjects): afterSync(of: subjects, on: loop) { completion(.success(())) }
      case .failure(let error): loop.run { completion(.failure(error)) }
      }
    }
    if let disk { disk.writer.run { finish(run()) } } else { finish(run()) }
  }

  /// Completes on `loop` once the changes of `subjects` are synced to the catalog, or cannot be synced for now.
  func afterSync(of subjects: [SyncSubject], on loop: any EventLoop, _ completion: @escaping @Sendable () -> Void) {
    guard let antiEntropy, !pendingActions(of: subjects).isEmpty else { return loop.run(completion) }
    antiEntropy.deliver(subjects, timeout: .nanoseconds(settings.syncTimeout.nanoseconds)) { loop.run(completion) }
  }
}

extension LocalAgent: SyncHost {
  var node: LocalNode { core.withLock { $0.state.node } }
  var tokens: AgentTokens { core.withLock { $0.tokens } }
  var pendingActions: [SyncAction] { core.withLock { $0.state.pendingActions() } }
  func prepareComparison(_ completion: @escaping @Sendable (Bool) -> Void) {
    compareNamespaces()
    confirmNamespace(completion)
  }

  var isNodeInSync: Bool { core.withLock { $0.state.isNodeInSync } }
  var isNodeForeign: Bool { core.withLock { $0.state.isNodeForeign } }

  func changeState(_ body: (inout LocalState) -> Void) {
    try? change { (core) throws(LocalAgentError) in body(&core.state) }
  }

  func pendingActions(of subjects: [SyncSubject]) -> [SyncAction] {
    core.withLock { $0.state.pendingActions(of: subjects) }
  }

  func needsCatalog(for subjects: [SyncSubject]?) -> Bool { core.withLock { $0.state.needsCatalog(for: subjects) } }

  func write(for action: SyncAction) -> SyncWrite? {
    core.withLock { core in
      let write = core.state.write(for: action, tokens: core.tokens)
      if write != nil { core.state.began(action) }
      return write
    }
  }
}

extension EventLoop {
  /// Runs `work` on this loop, immediately if the caller is on it.
  fileprivate func run(_ work: @escaping @Sendable () -> Void) {
    if inEventLoop { work() } else { execute(work) }
  }
}
