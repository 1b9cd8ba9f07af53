import Logging
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulKernel
import ProconsulTelemetry
import Synchronization

/// Counters of synchronisation.
package struct SyncCounters: Sendable, Equatable {
  /// Full syncs.
  package var comparisons: UInt64 = 0
  /// Rounds that synced only changes.
  package var rounds: UInt64 = 0
  package var writes: UInt64 = 0
  /// Writes blocked by ACLs.
  package var denials: UInt64 = 0
  /// Rounds that ended because the catalog rejected the node.
  package var refusals: UInt64 = 0
  /// Full syncs and writes that failed for other reasons.
  package var failures: UInt64 = 0
}

/// Anti-entropy: syncs the local state to the catalog. Runs `SyncSchedule` on an event loop and executes its effects. While
/// nothing changes, only one timer runs.
final class AntiEntropy: Sendable {
  struct State {
    var schedule: SyncSchedule
    var timer: Scheduled<Void>?
    var counters = SyncCounters()
    var order = WriteOrder()
    var deliveries = Deliveries()
    /// Whether the catalog rejected the node in the current round.
    var isNodeRefused = false
    /// Whether the last response about the node was a rejection.
    var wasNodeRefused = false
    /// Whether a write that failed since the last full sync may still reach the catalog.
    var hasUncertainWrite = false
  }

  let state: Mutex<State>
  private let catalog: any CatalogAccess
  let loop: any EventLoop
  private let logger: Logger
  private let clusterSize: @Sendable () -> Int
  let host: any SyncHost

  init(
    _ catalog: any CatalogAccess, host: any SyncHost, on loop: any EventLoop, logger: Logger, interval: GoDuration,
    clusterSize: @escaping @Sendable () -> Int
  ) {
    state = Mutex(State(schedule: SyncSchedule(interval: interval)))
    self.catalog = catalog
    self.host = host
    self.loop = loop
    self.logger = logger
    self.clusterSize = clusterSize
  }

  var counters: SyncCounters { state.withLock { $0.counters } }

  /// Passes an event to the schedule. May be called from any thread.
  func signal(_ event: SyncSchedule.Event) {
    if loop.inEventLoop { handle(event) } else { loop.execute { self.handle(event) } }
  }

  private func handle(_ event: SyncSchedule.Event) {
    let effects = state.withLock { state in
      if event == .stopped {
        state.timer?.cancel()
        state.timer = nil
      }
      return state.schedule.step(
        event, now: NIODeadline.now().uptimeNanoseconds, clusterSize: clusterSize(),
        random: { $0 == 0 ? 0 : .random(in: 0..<$0) })
    }
    for effect in effects {
      switch effect {
      case .compareAll(let periodic): compareAll(periodic: periodic)
      case .sendChanges: sendChanges()
      case .wake(let time): wake(at: time)
      }
    }
    switch event {
    case .changed, .started, .reloaded, .denied: break
    case .stopped: answerAll()
    case .serversAvailable: serversAnswered()
    case .timer, .paused, .resumed, .finished, .refused: serveWaiting()
    }
  }

  private func wake(at time: UInt64) {
    let timer = loop.scheduleTask(deadline: .uptimeNanoseconds(time)) { [weak self] in
      guard let self else { return }
      handle(.timer)
    }
    let old = state.withLock { state in
      let old = state.timer
      state.timer = timer
      return old
    }
    old?.cancel()
  }

  private func compareAll(periodic: Bool) {
    host.prepareComparison { [self] isReady in
      if isReady { compare(periodic: periodic) } else { signal(.finished(success: false)) }
    }
  }

  private func compare(periodic: Bool) {
    let isUncertain = state.withLock { state in
      state.counters.comparisons += 1
      return exchange(&state.hasUncertainWrite, with: false)
    }
    guard isUncertain else { return reconcile(periodic: periodic) }
    // Write first. Otherwise the catalog could match the agent now, and the late write would then remain until the next
    // full sync.
    perform(.updateNode) { [self] _ in reconcile(periodic: periodic) }
  }

  private func reconcile(periodic: Bool) {
    view { [self] result in
      switch result {
      case .success(let view):
        host.changeState { $0.reconcile(with: view, adoptsVirtualAddresses: periodic) }
        runRound()
      case .failure(let error):
        logger.error("failed to sync remote state", metadata: ["error": "\(error)"])
        state.withLock { $0.counters.failures += 1 }
        if error.isRefusal { signal(.denied) }
        signal(.finished(success: false))
      }
    }
  }

  private func sendChanges() {
    state.withLock { $0.counters.rounds += 1 }
    guard host.needsCatalog(for: nil) else { return runRound() }
    view { [self] result in
      switch result {
      case .success(let view): host.changeState { $0.adoptCatalogFields(of: view.services) }
      case .failure(let error) where error.isRefusal: break
      case .failure(let error):
        // Do not write: that could overwrite tags that others have changed.
        logger.warning("failed to read tags from the catalog", metadata: ["error": "\(error)"])
        state.withLock { $0.counters.failures += 1 }
        // In a new turn of the event loop: the effects of the current event come first.
        return loop.execute { self.handle(.finished(success: false)) }
      }
      runRound()
    }
  }

  /// Reads the catalog while no write is in progress, since the result would be outdated immediately.
  private func view(_ completion: @escaping @Sendable (Result<CatalogView, ServerError>) -> Void) {
    pauseDeliveries { [self] in
      catalog.view(node: host.node.name, in: host.scope, token: host.tokens.node, on: loop) { [self] result in
        if case .success = result { serversAnswered() }
        state.withLock { $0.deliveries.isPaused = false }
        completion(result)
        serveWaiting()
      }
    }
  }

  private func runRound() {
    state.withLock { $0.isNodeRefused = false }
    let round = SyncRound(host.pendingActions) { [self] action, settled in
      perform(action, settled)
    } completion: { [self] success in
      // In a new turn of the event loop: with immediate answers, rounds would pile up on the stack.
      loop.execute { [self] in
        // Entries that changed during the writes.
        if success, !host.pendingActions.isEmpty { handle(.changed) }
        handle(state.withLock { $0.isNodeRefused } ? .refused : .finished(success: success))
      }
    }
    round.run()
  }

  /// Carries out an action, after earlier ones for the same service or check.
  ///
  /// - Parameter settled: receives whether the action is done for now.
  func perform(_ action: SyncAction, _ settled: @escaping @Sendable (Bool) -> Void) {
    guard let write = host.write(for: action) else { return settled(true) }
    let entries = Array(write.revisions.keys)
    let begins = state.withLock { state in
      let begins = state.order.take(entries) { [self] in perform(action, settled) }
      if begins { state.counters.writes += 1 }
      return begins
    }
    guard begins else { return }
    let finish: @Sendable (Result<Bool, ServerError>) -> Void = { [self] result in
      let isSettled = conclude(action, write, result)
      let next = state.withLock { $0.order.release(entries) }
      settled(isSettled)
      for attempt in next { attempt() }
    }
    // The node does not depend on whether the namespace exists.
    let scope = action == .updateNode ? host.scope.defaultNamespace : host.scope
    send(write.request, in: scope, token: write.token) { [self] result in
      if case .failure(let error) = result, error.leavesFallback, let fallback = write.fallback {
        send(fallback, in: scope, token: write.fallbackToken ?? write.token) { [logger] result in
          if case .success = result, let id = write.serviceWithoutCode {
            logger.warning(
              "the catalog has a proxy without its Envoy extensions and JSON options: its token lacks mesh:write",
              metadata: ["service": "\(id)"])
          }
          finish(result)
        }
      } else {
        finish(result)
      }
    }
  }

  private func send(
    _ request: SyncWrite.Request, in scope: Scope, token: String,
    _ completion: @escaping @Sendable (Result<Bool, ServerError>) -> Void
  ) {
    switch request {
    case .register(let request): catalog.register(request, in: scope, token: token, on: loop, completion)
    case .deregister(let request): catalog.deregister(request, in: scope, token: token, on: loop, completion)
    }
  }

  /// Handles the response; returns whether the action is done for now.
  private func conclude(_ action: SyncAction, _ write: SyncWrite, _ result: Result<Bool, ServerError>) -> Bool {
    var isAccepted = false
    switch result {
    case .success:
      isAccepted = true
      logSynced(action)
      if action == .updateNode { accepted() }
    case .failure(let error)
    where action == .updateNode && (error.refusesNode || error.isRefusal && host.isNodeForeign):
      refused(reason: "\(error)")
      return false
    case .failure(.permissionDenied(let reason)):
      denied(action, reason: reason)
    case .failure(.denied(let refusal)):
      denied(action, reason: refusal.reason)
    case .failure(.tokenNotFound), .failure(.notBootstrapped):
      denied(action, reason: MatchedPhrase.aclNotFound)
    case .failure(let error) where error.isNamespaceRefusal && !error.isOverWriteRate:
      logger.warning("the namespace rejects a change", metadata: ["action": "\(action)", "reason": "\(error)"])
      if case .registerService(let id, _) = action { host.changeState { $0.withService(id) { $0.refusal = error } } }
      signal(.denied)
    case .failure(let error):
      logger.warning("failed to sync changes", metadata: ["action": "\(action)", "error": "\(error)"])
      state.withLock { state in
        state.counters.failures += 1
        if error.leavesWriteUncertain { state.hasUncertainWrite = true }
      }
      return false
    }
    serversAnswered()
    host.changeState { $0.completed(action, revisions: write.revisions, accepted: isAccepted) }
    if action == .updateNode { serveWaiting() }
    return true
  }

  /// Uses Consul's log messages, which operators search for.
  private func logSynced(_ action: SyncAction) {
    switch action {
    case .updateNode: logger.info("Synced node info")
    case .registerService(let id, _):
      logger.info("Synced service", metadata: ["service": "\(id)", "state": "registered"])
    case .registerCheck(let id): logger.info("Synced check", metadata: ["check": "\(id)"])
    case .deregisterService(let id, _): logger.info("Deregistered service", metadata: ["service": "\(id)"])
    case .deregisterCheck(let id): logger.info("Deregistered check", metadata: ["check": "\(id)"])
    }
  }

  /// The catalog has another node with this one's name, or rejects this one for another reason.
  private func refused(reason: String) {
    logger.error(
      """
      the catalog rejects this node. Its services and checks stay registered locally and are synced once it is accepted. If another \
      agent uses the same node name, change node_name on one of them; if that agent is gone, this one replaces it as \
      soon as the servers detect that
      """, metadata: ["node": "\(host.node.name)", "id": "\(host.node.id)", "reason": "\(reason)"])
    state.withLock { state in
      state.isNodeRefused = true
      state.wasNodeRefused = true
      state.counters.refusals += 1
    }
  }

  private func accepted() {
    let wasRefused = state.withLock { state in
      defer { state.wasNodeRefused = false }
      return state.wasNodeRefused
    }
    if wasRefused { logger.info("the catalog has accepted this node, syncing its services and checks") }
  }

  private func denied(_ action: SyncAction, reason: String) {
    let (write, metric, subject): (String, String, Logger.Metadata) =
      switch action {
      case .updateNode: ("Node info update", "node.registration", ["node": "\(host.node.id)"])
      case .registerService(let id, _): ("Service registration", "service.registration", ["service": "\(id)"])
      case .registerCheck(let id): ("Check registration", "check.registration", ["check": "\(id)"])
      case .deregisterService(let id, _): ("Service deregistration", "service.deregistration", ["service": "\(id)"])
      case .deregisterCheck(let id): ("Check deregistration", "check.deregistration", ["check": "\(id)"])
      }
    MetricsRegistry.shared.counter("acl.blocked.\(metric)").increment()
    logger.warning("\(write) blocked by ACLs", metadata: subject.merging(["reason": "\(reason)"]) { $1 })
    state.withLock { $0.counters.denials += 1 }
    signal(.denied)
  }
}

/// The local agent as seen by synchronisation.
protocol SyncHost: AnyObject, Sendable {
  var node: LocalNode { get }
  var scope: Scope { get }
  var tokens: AgentTokens { get }
  var pendingActions: [SyncAction] { get }
  func pendingActions(of subjects: [SyncSubject]) -> [SyncAction]
  /// Whether a pending change depends on the catalog; nil for all changes.
  func needsCatalog(for subjects: [SyncSubject]?) -> Bool
  /// Whether the catalog is assumed to have the current node info.
  var isNodeInSync: Bool { get }
  /// Whether the catalog had another node with this one's name at the last full sync.
  var isNodeForeign: Bool { get }
  func changeState(_ body: (inout LocalState) -> Void)
  /// Prepares a full sync, which begins if `completion` receives true. `completion` runs on the sync's event loop.
  func prepareComparison(_ completion: @escaping @Sendable (Bool) -> Void)
  /// The request for an action; nil if it is no longer needed.
  func write(for action: SyncAction) -> SyncWrite?
}

extension ServerError {
  /// Whether the servers rejected the node, as opposed to being unreachable.
  fileprivate var refusesNode: Bool {
    switch self {
    case .invalid, .nodeRefused: true
    default: false
    }
  }

  /// Whether the fallback may be sent: the token was deleted or lacks a permission, or the service of a check is missing in the
  /// catalog, so that the check would need the permission for the node.
  fileprivate var leavesFallback: Bool { if case .unknownService = self { true } else { isRefusal } }

  fileprivate var isOverWriteRate: Bool { if case .overWriteRate = self { true } else { false } }
}
