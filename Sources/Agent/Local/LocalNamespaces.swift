import ProconsulSystem
package import Model
import NIOCore
import NIOPosix
import ProconsulBaseSubjects
import ProconsulChecks
package import ProconsulKernel
import Synchronization

/// The local agents of all non-default namespaces. Each has its own services, checks, files and anti-entropy. The local
/// agent of the default namespace owns the node and its checks, and forwards agent-wide changes to the others.
final class LocalNamespaces: Sendable {
  typealias Checks = @Sendable (any AliasSource) -> CheckEnvironment

  private struct State {
    weak var root: LocalAgent?
    var agents: [Scope: (agent: LocalAgent, lastUse: NIODeadline)] = [:]
    /// A placeholder agent that has no registrations and never runs.
    var empty: LocalAgent?
    var isStarted = false
    var isStopped = false
    var pauses = 0
    /// The TLS settings for checks, set once a reload has replaced the original ones.
    var checkTLS: AgentTLS??
  }

  /// The maximum number of local agents. Each compares its state with the catalog once a minute.
  static let countMax = 1000
  /// How long an unused local agent is kept. This is longer than any request can hold an agent before registering
  /// something with it.
  private static let idleTime = TimeAmount.minutes(5)

  /// Held while registrations change in any namespace, because they all take ports from the same ranges.
  let operations = Mutex(())
  /// See `LocalAgent.revision`.
  let revision = Atomic(0)
  private let checks: Checks
  private let state = Mutex(State())

  init(checks: @escaping Checks) { self.checks = checks }

  var root: LocalAgent? {
    get { state.withLock { $0.root } }
    set { state.withLock { $0.root = newValue } }
  }

  /// By name.
  var all: [LocalAgent] { state.withLock { $0.agents.values.map(\.agent) }.sorted { $0.scope < $1.scope } }

  /// Returns a namespace's local agent for reading. It never creates an agent for the name, because anybody can query
  /// any name.
  func existing(_ scope: Scope?, root: LocalAgent) -> LocalAgent {
    state.withLock { state in
      if let agent = scope.flatMap({ state.agents[$0]?.agent }) ?? state.empty { return agent }
      let empty = LocalAgent(in: root.scope.allNamespaces, beside: root, isPersistent: false, checks: checks)
      state.empty = empty
      return empty
    }
  }

  /// Returns a namespace's local agent for a registration, and creates it if necessary.
  func agent(for scope: Scope, root: LocalAgent) throws(LocalAgentError) -> LocalAgent {
    let agent: LocalAgent? = state.withLock { state in
      guard let agent = state.agents[scope]?.agent ?? makeAgent(for: scope, root: root, state) else { return nil }
      state.agents[scope] = (agent, .now())
      checkInvariant(state.agents.count <= Self.countMax, "the number of local agents stays within its limit")
      return agent
    }
    guard let agent else { throw .tooManyNamespaces(limit: Self.countMax) }
    // The tokens and node checks may have changed before the agent was added to the list.
    agent.setTokens(root.tokens)
    agent.takeNodeChecks(from: root)
    if let observer = root.core.withLock({ $0.managedObserver }) { agent.observeManagedSidecars(observer) }
    return agent
  }

  private func makeAgent(for scope: Scope, root: LocalAgent, _ state: State) -> LocalAgent? {
    guard state.agents.count < Self.countMax, !state.isStopped else { return nil }
    let agent = LocalAgent(in: scope, beside: root, isPersistent: true, checks: checks)
    if let tls = state.checkTLS { agent.checkEnvironment?.replaceTLS(tls) }
    // Signal asynchronously, because a sync takes the lock that is held here.
    let events = Array(repeating: SyncSchedule.Event.paused, count: state.pauses) + (state.isStarted ? [.started] : [])
    root.loop.execute { for event in events { agent.signalOwn(event) } }
    return agent
  }

  func signal(_ event: SyncSchedule.Event, on loop: any EventLoop) {
    state.withLock { state in
      if event == .started { state.isStarted = true }
      state.pauses += event == .paused ? 1 : event == .resumed ? -1 : 0
      let agents = state.agents.values.map(\.agent)
      if !agents.isEmpty { loop.execute { for agent in agents { agent.signalOwn(event) } } }
    }
  }

  func replaceCheckTLS(_ tls: AgentTLS?) {
    state.withLock { $0.checkTLS = .some(tls) }
    for agent in all { agent.checkEnvironment?.replaceTLS(tls) }
  }

  /// Creates a local agent for each namespace that has catalog entries on this node, so that it removes the entries
  /// that are not registered locally. Stops the agents that have been idle for a while.
  func follow(catalog scopes: Set<Scope>, root: LocalAgent) {
    for scope in scopes where !scope.isDefaultNamespace { _ = try? agent(for: scope, root: root) }
    let idle = all.filter(\.isIdle)
    let ended = state.withLock { state in
      idle.filter { state.agents[$0.scope].map { $0.lastUse + Self.idleTime < .now() } ?? false }.compactMap {
        state.agents.removeValue(forKey: $0.scope)?.agent
      }
    }
    if !ended.isEmpty { NIOThreadPool.singleton.submit { _ in for agent in ended { agent.stop() } } }
  }

  func stop() {
    let agents = state.withLock { state in
      state.isStopped = true
      return exchange(&state.agents, with: [:]).values.map(\.agent) + [state.empty.take()].compactMap(\.self)
    }
    for agent in agents { agent.stop() }
  }
}

extension LocalAgent {
  package var scope: Scope { settings.scope }

  /// This agent and, if it belongs to the default namespace, the agents of all other namespaces.
  package var inAllNamespaces: [LocalAgent] { [self] + others }

  /// Whether any non-default namespace has a service on this agent.
  package var hasServicesInNamespaces: Bool {
    others.contains { $0.core.withLock { !$0.state.presentServices.isEmpty } }
  }

  var others: [LocalAgent] { scope.isDefaultNamespace && settings.hasTenancy ? namespaces.all : [] }

  /// The local agent of a namespace, for reading or changing existing registrations. It is empty if `scope` is nil.
  package func `in`(_ scope: Scope?) -> LocalAgent {
    scope == self.scope ? self : namespaces.existing(scope, root: self)
  }

  /// The local agent of a namespace, for a registration that has already been authorized.
  package func registering(in scope: Scope) throws(LocalAgentError) -> LocalAgent {
    scope == self.scope ? self : try namespaces.agent(for: scope, root: self)
  }

  /// Observes the registration of a service, which may be registered after its proxy.
  package func observe(
    service id: String, in scope: Scope, _ changed: @escaping @Sendable (ObservedRegistration?) -> Void
  ) -> any PendingQuery {
    ((try? registering(in: scope)) ?? self.in(nil)).observe(service: id, changed)
  }

  /// The ports used by the services and exposed checks of all other namespaces.
  var portsOfOtherNamespaces: Set<Int> {
    guard settings.hasTenancy else { return [] }
    let neighbours = (namespaces.root?.inAllNamespaces ?? []).filter { $0 !== self }
    return Set(
      neighbours.flatMap {
        $0.core.withLock { Array($0.state.index.servicesByPort.keys) + $0.state.index.checksByExposedPort.keys }
      })
  }

  func takeNodeChecks(from root: LocalAgent) {
    // Read the node checks while holding this agent's lock, so that the later of two concurrent calls wins.
    changeState { state in state.inherit(nodeChecks: root.core.withLock { $0.state.checksAffecting("") }) }
  }

  fileprivate var isIdle: Bool {
    core.withLock { $0.state.services.isEmpty && $0.state.checks.isEmpty && $0.observers.isEmpty && $0.waiters.isEmpty }
  }

  /// Looks for namespaces in the catalog that this agent has forgotten.
  func compareNamespaces() {
    guard scope.isDefaultNamespace, settings.hasTenancy else { return }
    backend.query(
      CatalogNodeServiceList(node: nodeName), QueryOptions(in: scope.allNamespaces, token: tokens.node), on: loop
    ) { [self] result in
      guard case .success(let answer) = result else { return }
      namespaces.follow(catalog: Set(answer.value?.services.map(\.value.scope) ?? []), root: self)
    }
  }
}
