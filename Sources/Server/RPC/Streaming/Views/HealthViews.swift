import Model
package import NIOCore
package import ProconsulBaseSubjects
package import ProconsulKernel
import Synchronization

/// The health of services on a client agent: one event stream per service from one of the servers, instead of one blocking
/// query per client (`use_streaming_backend`).
///
///     clients ── HealthViews ── ServiceSubscription ──Subscribe──▶ a server
///
/// A subscription starts with the first query for a service and ends when the service has not been queried for a while.
package final class HealthViews: HealthStreams {
  /// Identifies a stream. Servers filter results by ACLs, so each token needs its own.
  struct Key: Hashable, Sendable {
    let service: String
    let connect: Bool
    let datacenter: String
    let peer: String
    let scope: Scope
    let token: String
  }

  package struct Settings: Sendable {
    /// Each subscription costs a server memory, too (docs/reference/limits.md).
    package var retention = Retention(countMax: 16_384, idleTime: .minutes(5), idleMax: 256, lifetime: .minutes(20))
    /// Timeout for the first response.
    package var answerTimeout = TimeAmount.seconds(60)
    /// How long streaming is not retried after a server has refused it.
    package var refusalTime = TimeAmount.minutes(1)
    /// The first delay before a failed stream is reopened; doubles with every failure.
    package var firstPause = TimeAmount.milliseconds(200)
    package var longestPause = TimeAmount.seconds(60)
    /// Stale reads open no more streams once there are so many.
    package var staleStreamsMax = 4096
    /// The time until a connection to a second server is opened. Agents that start together must not all do so at once.
    package var standbyDelay = TimeAmount.seconds(10)...TimeAmount.seconds(60)

    package init() {}
  }

  private struct State {
    /// Until then streaming is not tried, because the servers do not support it.
    var refusedUntil: NIODeadline?
    var isOver = false
    var observer: Observer?
    var demand = StaleReadDemand()
    var standbyCheck: Scheduled<Void>?
  }

  /// Receives the instances of a service as the answer to a query for all of them.
  package typealias Observer = @Sendable (HealthServiceNodes, QueryOptions, Answer<[ServiceInstance]>) -> Void

  let settings: Settings
  let servers: ServerList
  let connections: StreamConnections
  let rows: RowPool
  let turns = LoopTurns.forWatches()
  private let datacenter: String
  private let group: any EventLoopGroup
  private let services: SweptTable<Key>
  private let state = Mutex(State())

  /// - Parameters:
  ///   - datacenter: the agent's own.
  ///   - servers: the servers to subscribe to.
  package init(
    datacenter: String, servers: ServerList, connections: StreamConnections, group: any EventLoopGroup,
    rows: RowPool = RowPool(), settings: Settings = Settings()
  ) {
    self.rows = rows
    self.datacenter = datacenter
    self.servers = servers
    self.connections = connections
    self.group = group
    self.settings = settings
    services = SweptTable(settings.retention)
  }

  /// Number of subscriptions.
  package var count: Int { services.count }

  /// Whether streaming supports a query. Distances and gateways are known to servers only.
  package func answers(_ query: HealthServiceNodes) -> Bool {
    guard query.canBeStreamed else { return false }
    return state.withLock { state in
      guard let until = state.refusedUntil else { return !state.isOver }
      if until > .now() { return false }
      state.refusedUntil = nil
      return !state.isOver
    }
  }

  package func heldAnswer(to query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop)
    -> CachedAnswer<[ServiceInstance]>?
  {
    subscription(for: query, options, on: loop).result(after: options.position).map { query.answer($0) }
  }

  package func staleAnswer(to query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop) -> Answer<
    [ServiceInstance]
  >? {
    let now = loop.now
    guard state.withLock({ $0.demand.count(now: now) }) else { return nil }
    let key = key(of: query, options)
    guard let service = services.existing(key) as? ServiceSubscription else {
      let hash = key.hashValue
      if state.withLock({ $0.demand.recurs(hash) }), services.count < settings.staleStreamsMax {
        subscription(for: query, options, on: loop).open()
      }
      return nil
    }
    guard let view = service.currentView else { return nil }
    var answer = query.answer(view).answer
    // It stands for the answer of a server.
    answer.isStreamed = false
    return answer
  }

  /// Answers a query from the service's stream.
  ///
  /// - Parameter fallback: sends the query to the servers if they turn out not to support streaming.
  package func read(
    _ query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?,
    _ completion: @escaping @Sendable (Result<CachedAnswer<[ServiceInstance]>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    let service = subscription(for: query, options, on: loop)
    if let view = service.result(after: options.position) {
      completion(.success(query.answer(view)))
      return nil
    }
    let waiter = ViewWaiter(query, after: options.position, on: loop, fallback: fallback, completion)
    let limit = options.minIndex > 0 ? BlockingTime.timeout(options.maxTime) : settings.answerTimeout
    waiter.start(service, atMost: limit, grace: settings.answerTimeout - limit)
    return waiter
  }

  private func subscription(for query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop)
    -> ServiceSubscription
  {
    let key = key(of: query, options)
    return services.entry(key, on: loop) { ServiceSubscription(key, self, on: group.next()) }
  }

  private func key(of query: HealthServiceNodes, _ options: QueryOptions) -> Key {
    Key(
      service: query.service.folded, connect: query.connect,
      datacenter: options.datacenter.isEmpty ? datacenter : options.datacenter, peer: query.peer.folded,
      scope: options.scope, token: options.token)
  }

  /// Keeps a connection to a second server for as long as there are streams. Otherwise all agents of a server that fails would have
  /// to shake hands with the others before they learn of any change.
  func keepStandby(on loop: any EventLoop) {
    state.withLock { state in
      guard state.standbyCheck == nil, !state.isOver else { return }
      let delay = Int64.random(
        in: settings.standbyDelay.lowerBound.nanoseconds...settings.standbyDelay.upperBound.nanoseconds)
      state.standbyCheck = loop.scheduleTask(in: .nanoseconds(delay)) { [weak self] () -> Void in
        self?.checkStandby(on: loop)
      }
    }
  }

  private func checkStandby(on loop: any EventLoop) {
    state.withLock { $0.standbyCheck = nil }
    guard services.count > 0 else { return }
    keepStandby(on: loop)
    // Consul's servers close a connection that is pinged while it has no call.
    guard !servers.includesConsul else { return }
    let addresses = servers.addresses
    let unconnected = addresses.filter { !connections.isOpen(to: $0) }
    if addresses.count - unconnected.count < 2, let address = unconnected.randomElement() {
      connections.prepare(address)
    }
  }

  /// A server other than the one that has failed, to which a connection is open.
  func standby(besides failed: String) -> String? {
    servers.addresses.first { $0 != failed && connections.isOpen(to: $0) }
  }

  /// Tells `observer` of each change of a view.
  package func observe(_ observer: @escaping Observer) { state.withLock { $0.observer = observer } }

  /// Tells the observer of each view whose stream is open, changed or not.
  package func reportCurrentViews() {
    for subscription in subscriptions {
      if let view = subscription.connectedView { report(view, of: subscription.key) }
    }
  }

  func report(_ view: ViewResult, of key: Key) {
    guard let observer = state.withLock({ $0.observer }) else { return }
    var query = HealthServiceNodes(service: key.service, connect: key.connect)
    query.peer = key.peer
    var options = QueryOptions(in: key.scope)
    options.datacenter = key.datacenter
    options.token = key.token
    observer(query, options, query.answer(view).answer)
  }

  private var subscriptions: [ServiceSubscription] { services.entries.compactMap { $0 as? ServiceSubscription } }

  package func resume() {
    for subscription in subscriptions { subscription.endPause() }
  }

  /// Removes a subscription that has ended.
  func forget(_ service: ServiceSubscription) { services.remove(service, for: service.key) }

  /// Whether the agent is shutting down.
  var isOver: Bool { state.withLock { $0.isOver } }

  /// Disables streaming for a while, because the servers do not support it.
  func refused() {
    state.withLock { $0.refusedUntil = .now() + settings.refusalTime }
  }

  /// Closes all streams.
  package func shutdown() {
    let check = state.withLock { state in
      state.isOver = true
      return state.standbyCheck.take()
    }
    check?.cancel()
    services.endAll()
    connections.shutdown()
  }
}

extension HealthServiceNodes {
  func answer(_ result: ViewResult) -> CachedAnswer<[ServiceInstance]> {
    var answer = Answer(value: select(from: result.instances), at: result.position)
    answer.isStreamed = true
    answer.isFiltered = result.isFiltered
    return CachedAnswer(answer: answer, age: result.age)
  }
}

/// The content of a view at one time.
struct ViewResult: Sendable {
  var instances: [ServiceInstance]
  var position: ReadPosition
  var isFiltered = false
  /// Seconds since the stream was lost, during which the view may be stale; nil for a result that was waited for.
  var age: UInt64?
}

extension ViewResult {
  init(_ view: HealthView, age: UInt64? = nil) {
    self.init(instances: view.instances, position: view.position, isFiltered: view.isFiltered, age: age)
  }
}

/// A query that waits for the next version of a view.
final class ViewWaiter: PendingQuery, Sendable {
  private struct State {
    var completion: (@Sendable (Result<CachedAnswer<[ServiceInstance]>, ServerError>) -> Void)?
    var deadline: WaitTimer?
    weak var service: ServiceSubscription?
    /// The fallback query.
    var other: (any PendingQuery)?
    var isCancelled = false
  }

  let loop: any EventLoop
  private let seen: ReadPosition
  /// Whether the wait is over, so that any view will do.
  private let isDue = Atomic(false)
  private let query: HealthServiceNodes
  private let fallback: @Sendable () -> (any PendingQuery)?
  private let state: Mutex<State>

  init(
    _ query: HealthServiceNodes, after position: ReadPosition, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?,
    _ completion: @escaping @Sendable (Result<CachedAnswer<[ServiceInstance]>, ServerError>) -> Void
  ) {
    self.query = query
    seen = position
    self.loop = loop
    self.fallback = fallback
    state = Mutex(State(completion: completion))
  }

  var position: ReadPosition { isDue.load(ordering: .sequentiallyConsistent) ? .start : seen }

  /// - Parameter grace: how much longer a stream may take to deliver its first view.
  func start(_ service: ServiceSubscription, atMost limit: TimeAmount, grace: TimeAmount) {
    state.withLock { $0.service = service }
    expire(in: limit, grace: grace)
    service.wait(self)
  }

  private func expire(in limit: TimeAmount, grace: TimeAmount) {
    let deadline = WaitTimer(limit, on: loop) { [weak self] in
      guard let self, let service = state.withLock({ $0.service }) else { return }
      isDue.store(true, ordering: .sequentiallyConsistent)
      let view = service.result(after: .start)
      if view == nil, grace > .zero { return expire(in: grace, grace: .zero) }
      service.forget(self)
      finish(view.map { .success($0) } ?? .failure(.rejected("rpc error making call: timeout")))
    }
    let isOver = state.withLock { state in
      if state.completion != nil { state.deadline = deadline }
      return state.completion == nil
    }
    if isOver { deadline.cancel() }
  }

  /// Call it on `loop`.
  func finish(_ result: Result<ViewResult, ServerError>) {
    take()?(result.map { query.answer($0) })
  }

  /// Sends the query to the servers instead. Call it on `loop`.
  func useFallback() {
    guard take() != nil else { return }
    let other = fallback()
    let isCancelled = state.withLock { state in
      state.other = other
      return state.isCancelled
    }
    if isCancelled { other?.cancel() }
  }

  private func take() -> (@Sendable (Result<CachedAnswer<[ServiceInstance]>, ServerError>) -> Void)? {
    let (completion, deadline) = state.withLock { state in
      defer {
        state.completion = nil
        state.deadline = nil
      }
      return (state.completion, state.deadline)
    }
    deadline?.cancel()
    return completion
  }

  func cancel() {
    _ = take()
    let (service, other) = state.withLock { state in
      state.isCancelled = true
      return (state.service, state.other)
    }
    service?.forget(self)
    other?.cancel()
  }
}
