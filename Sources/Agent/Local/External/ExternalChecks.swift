import Basics
import Logging
package import Model
import NIOCore
import ProconsulBaseSubjects
package import ProconsulChecks
package import ProconsulKernel
import Synchronization

/// Runs this agent's share of the checks of external nodes, and writes their results to the catalog.
package final class ExternalChecks: Sendable {
  package struct Settings: Sendable {
    var pingInterval: GoDuration
    /// The scope to watch. With tenancy, it covers all namespaces of the agent's partition.
    package var scope = Scope.default
    var token: @Sendable () -> String
    var agents: @Sendable () -> [String]

    /// - Parameter agents: the names of the live agents that run external checks, including this one.
    package init(
      pingInterval: GoDuration, token: @escaping @Sendable () -> String, agents: @escaping @Sendable () -> [String]
    ) {
      self.pingInterval = pingInterval
      self.token = token
      self.agents = agents
    }
  }

  private struct Running {
    enum Runner {
      case started(any RunningCheck)
      case failed(reason: String)
      case leftToOthers
    }

    var results: ExternalCheck.Results
    let runner: Runner

    /// The update that marks the check as failed, because a check that cannot run must not appear to pass. Nil if the
    /// catalog already shows the failure.
    var failure: HealthCheck? {
      guard case .failed(let reason) = runner else { return nil }
      return results.check.update(.critical, output: reason, sinceLastWrite: nil)
    }

    var started: (any RunningCheck)? { if case .started(let check) = runner { check } else { nil } }
  }

  private struct State {
    var nodes: [Row<Node>]?
    var checks: [Row<HealthCheck>]?
    var agents: [String] = []
    var running: [ExternalCheck.ID: Running] = [:]
    var queries: [any PendingQuery] = []
    var timer: RepeatedTask?
    var warnedAt: NIODeadline?
  }

  /// The pause after each read of the catalog. Without it, every change of any check would cause another read.
  private static let readInterval = TimeAmount.seconds(1)
  /// How often the list of agents is checked for changes, and failures are written again.
  private static let pollInterval = TimeAmount.seconds(1)
  private static let warningInterval = TimeAmount.minutes(1)

  private let settings: Settings
  private let backend: any Backend
  private let environment: CheckEnvironment
  private let loop: any EventLoop
  private let state = Mutex(State())

  package init(_ settings: Settings, backend: any Backend, environment: CheckEnvironment) {
    self.settings = settings
    self.backend = backend
    self.environment = environment
    loop = environment.eventLoopGroup.next()
  }

  package func start() {
    let external = NodeSelection(nodeMeta: [ExternalCheck.nodeMark: "true"])
    let queries = [
      follow(CatalogNodes(selection: external), in: settings.scope.defaultNamespace, into: { $0.nodes = $1 }),
      follow(HealthChecksInState(status: "any", selection: external), in: settings.scope, into: { $0.checks = $1 }),
    ]
    let timer = loop.scheduleRepeatedTask(initialDelay: Self.pollInterval, delay: Self.pollInterval) { [self] _ in
      if settings.agents() != state.withLock({ $0.agents }) { reconcile() }
      for check in state.withLock({ $0.running.values.compactMap(\.failure) }) { write(.cas, check) }
    }
    state.withLock {
      $0.queries = queries
      $0.timer = timer
    }
  }

  package func stop() {
    let ended = state.withLock { exchange(&$0, with: State()) }
    ended.timer?.cancel()
    for query in ended.queries { query.cancel() }
    for running in ended.running.values { running.started?.stop() }
  }

  private func follow<Query: ReadQuery>(
    _ query: Query, in scope: Scope, into store: @escaping @Sendable (inout State, Query.Reply) -> Void
  ) -> any PendingQuery {
    let repeated = RepeatedQuery(
      query, in: scope, backend: backend, on: loop, backoff: Backoff(from: .seconds(1), upTo: .seconds(10)),
      token: settings.token
    ) { [self] answer, done in
      state.withLock { store(&$0, answer.value) }
      reconcile()
      loop.scheduleTask(in: Self.readInterval) { done(true) }
    }
    repeated.start()
    return repeated
  }

  /// Starts and stops checks until they are those of the catalog that belong to this agent.
  private func reconcile() {
    let agents = settings.agents()
    let obsolete = state.withLock { state -> [HealthCheck] in
      state.agents = agents
      guard let nodes = state.nodes, let checks = state.checks else { return [] }
      let assigned = ExternalCheck.assigned(to: environment.nodeName, among: agents, nodes: nodes, checks: checks)
      var before = exchange(&state.running, with: [:])
      for check in assigned.checks {
        let hasSameDefinition = before[check.id]?.results.check.work == check.work
        let continued = hasSameDefinition ? before.removeValue(forKey: check.id) : nil
        state.running[check.id] = continued ?? run(check)
        state.running[check.id]?.results.check = check
      }
      for ended in before.values { ended.started?.stop() }
      return assigned.obsolete
    }
    for check in obsolete { write(.deleteCAS, check) }
  }

  private func run(_ check: ExternalCheck) -> Running {
    let name = "\(check.stored.node)/\(check.stored.checkID)"
    let observer = ResultObserver { [self] runner, status, output in take(status, output, of: check.id, from: runner) }
    func failed(_ reason: String) -> Running {
      environment.logger.warning("cannot run an external check", metadata: ["check": "\(name)", "error": "\(reason)"])
      return Running(results: .init(check), runner: .failed(reason: "This check cannot run: \(reason)"))
    }
    let runner: any RunningCheck
    do throws(CheckError) {
      switch check.work {
      case .probe(let definition):
        runner = try makeCheck(
          id: name, serviceID: check.stored.serviceID, definition: definition, origin: .api,
          initial: check.stored.health, observer: observer, environment: environment)
      case .ping(let host):
        runner = try makePingCheck(
          id: name, host: host, interval: settings.pingInterval, initial: check.stored.health, observer: observer,
          environment: environment)
      case .unsupported(let kind):
        environment.logger.warning(
          """
          external nodes have no \(kind.rawValue) checks, so this check keeps its status until something else \
          updates it
          """,
          metadata: ["check": "\(name)"])
        return Running(results: .init(check), runner: .leftToOthers)
      }
    } catch {
      return failed("\(error)")
    }
    runner.start()
    return Running(results: .init(check), runner: .started(runner))
  }

  private func take(_ status: CheckStatus, _ output: String, of id: ExternalCheck.ID, from runner: any RunningCheck) {
    let action = state.withLock { state -> ExternalCheck.Results.Action? in
      // A runner that was replaced may still deliver a result.
      guard state.running[id]?.started === runner else { return nil }
      return state.running[id]?.results.record(status, output: output, now: loop.now.uptimeNanoseconds)
    }
    switch action {
    case .write(let check): write(.cas, check)
    case .deregisterService(let check): deregisterService(of: check)
    case nil: break
    }
  }

  /// With check-and-set, so that a result neither revives a deregistered check nor replaces a new definition. The next result
  /// repeats a write that has failed.
  private func write(_ verb: CatalogVerb, _ check: HealthCheck) {
    var operation = TxnOp()
    operation.check = Boxed(TxnCheckOp(verb, check))
    operation.scope = check.scope.with(partition: settings.scope.partition)
    backend.write(
      TxnApply([operation]), in: .default, datacenter: backend.datacenter, token: settings.token(), on: loop
    ) { [self] in
      switch $0 {
      case .failure(let error): warn(error.description, check)
      case .success(let outcome):
        if let error = outcome.response.errors.first, error.isDenial { warn(error.what, check) }
      }
    }
  }

  private func deregisterService(of check: HealthCheck) {
    var request = DeregisterRequest()
    request.node = check.node
    request.serviceID = check.serviceID
    environment.logger.info(
      "deregistering an external service that has been critical for too long",
      metadata: ["node": "\(check.node)", "service": "\(check.serviceID)"])
    backend.write(
      CatalogDeregister(request), in: check.scope, datacenter: backend.datacenter, token: settings.token(), on: loop
    ) {
      [self] in
      if case .failure(let error) = $0 { warn(error.description, check) }
    }
  }

  private func warn(_ reason: String, _ check: HealthCheck) {
    let isDue = state.withLock { state in
      if let last = state.warnedAt, loop.now - last < Self.warningInterval { return false }
      state.warnedAt = loop.now
      return true
    }
    guard isDue else { return }
    environment.logger.warning(
      "cannot update an external check", metadata: ["check": "\(check.node)/\(check.checkID)", "error": "\(reason)"])
  }
}

private struct ResultObserver: CheckObserver {
  let take: @Sendable (any RunningCheck, CheckStatus, String) -> Void

  func checkUpdated(id: String, from check: any RunningCheck, status: CheckStatus, output: String) {
    take(check, status, output)
  }
}
