import Model
import NIOCore
import NIOEmbedded
import ProconsulACL

@testable import ProconsulGRPC
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

/// Carries the calls and streams of a `CachingAgent`. The agent is on the same side of each partition as the first server,
/// and is sometimes cut off altogether. It stays with one server until that fails; the next one may be behind.
final class AgentConnections: @unchecked Sendable {
  // Sendable: a simulation has one thread.

  typealias Server = DatacenterSimulation.Server

  private unowned let agent: CachingAgent
  private var simulation: DatacenterSimulation { agent.simulation }
  /// The server for streams and stale reads; nil if none can be used.
  private(set) var server: Server?
  private(set) var connectionCount = 0
  /// The time that a message takes, in nanoseconds.
  private(set) var delay: UInt64 = 1_000_000
  /// When a call last failed.
  private(set) var failedAt = NIODeadline.distantPast
  private var cutOffUntil = NIODeadline.distantPast
  private var unsent: [Call] = []
  private var calls: [Call] = []
  private var streams: [Stream] = []

  init(_ agent: CachingAgent) { self.agent = agent }

  private func reaches(_ server: Server) -> Bool {
    let network = simulation.cluster.network
    return server.isRunning && server.pausedUntil <= simulation.cluster.now && agent.now >= cutOffUntil
      && !network.isCut(from: "s0", to: server.name) && !network.isCut(from: server.name, to: "s0")
  }

  private func canUse(_ server: Server) -> Bool { reaches(server) && server.machine.answersStaleReads }

  private func changeServer() {
    server = simulation.cluster.servers.filter(canUse).randomElement(using: &simulation.random)
    connectionCount += 1
  }

  func tick() {
    delay = .random(in: 100_000...simulation.cluster.network.conditions.delayMax, using: &simulation.random)
    if !simulation.isLoadOver, Int.random(in: 0..<80, using: &simulation.random) == 0 {
      cutOffUntil = agent.now + .milliseconds(.random(in: 100...4000, using: &simulation.random))
    }
    if server.map(canUse) != true { changeServer() }
    calls.removeAll(where: \.isOver)
    for call in calls {
      guard let (server, life, query) = call.attempt, !reaches(server) || server.life != life else { continue }
      query.cancel()
      call.attempt = nil
      send(call)
    }
    streams.removeAll { $0.report == nil }
    for stream in streams.sorted(by: { $0.token < $1.token }) { read(stream) }
  }

  // MARK: Calls

  private final class Call: PendingQuery, @unchecked Sendable {
    // Sendable: a simulation has one thread.

    let isStale: Bool
    let describe: () -> String
    let start: (Call, Server) -> any PendingQuery
    let fail: (ServerError) -> Void
    var attempt: (server: Server, life: Int, query: any PendingQuery)?
    var isOver = false

    init(
      _ query: some ReadQuery, _ options: QueryOptions, fail: @escaping (ServerError) -> Void,
      start: @escaping (Call, Server) -> any PendingQuery
    ) {
      isStale = options.consistency == .stale
      describe = { "\(query) \(options)" }
      self.fail = fail
      self.start = start
    }

    func cancel() {
      isOver = true
      attempt.take()?.query.cancel()
    }
  }

  /// The cache wakes its reads in any order, but the order of their calls matters: the first failure starts a survey,
  /// and the next has to wait for another one. So calls are sorted.
  func sendCalls() {
    let due = exchange(&unsent, with: []).filter { !$0.isOver }
    for call in due.count > 1 ? due.map({ ($0.describe(), $0) }).sorted(by: { $0.0 < $1.0 }).map(\.1) : due {
      if simulation.plan.lie == .lostCalls, !call.isStale, agent.now.uptimeNanoseconds % 1_000_000_000 == 0 { continue }
      calls.append(call)
      send(call)
    }
  }

  private func send(_ call: Call) {
    agent.later(delay) { [self] in
      if call.isOver { return }
      let usable = simulation.cluster.servers.filter(canUse)
      let leader = usable.first { $0.machine.isLeader && simulation.isNewestLeader($0) }
      let own = usable.first { $0 === server } ?? usable.first
      guard let target = call.isStale ? own : leader else {
        call.cancel()
        failedAt = agent.now
        return call.fail(usable.isEmpty ? .noServers : .noLeader)
      }
      call.attempt = (target, target.life, call.start(call, target))
    }
  }

  private func execute<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, at server: Server,
    _ respond: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> any PendingQuery {
    let node: SimulatedNode = server.machine
    let lie = simulation.plan.lie
    let access = node.access.map { RequestAuthorization(options.token, in: .default, $0) }
    let blocking = BlockingQuery(
      query, in: .default, store: node.store,
      minIndex: lie == .sleepingQueries && options.minIndex > 0 ? .max : options.minIndex,
      heldAccessIndex: options.heldAccessIndex, access: lie == .unfilteredResults ? nil : access, on: node.loop
    ) { [store = node.store] result in
      respond(
        result.map { answer in
          var answer = answer
          // The checker needs it even if the caller has not asked for it.
          answer.accessIndex = store.current.accessIndex
          return answer
        })
    }
    blocking.start(timeout: .nanoseconds(max(options.maxTime, .milliseconds(1)).nanoseconds))
    return blocking
  }

  // MARK: Streams

  private final class Stream: EventStream, PendingQuery, @unchecked Sendable {
    // Sendable: a simulation has one thread.

    let token: String
    var transport: SimulatedStream
    /// Nil while the cache has not opened the stream.
    var report: (@Sendable (CacheUpdate) -> Void)?
    private unowned let connections: AgentConnections

    init(token: String, notBefore index: UInt64, _ connections: AgentConnections) {
      self.token = token
      self.connections = connections
      transport = SimulatedStream(token: token, notBefore: index)
    }

    func open(_ report: @escaping @Sendable (CacheUpdate) -> Void) -> (any PendingQuery)? {
      self.report = report
      if connections.simulation.plan.lie == .forgetfulStreams { transport = SimulatedStream(token: token) }
      if !connections.streams.contains(where: { $0 === self }) { connections.streams.append(self) }
      return self
    }

    func cancel() {
      report = nil
      transport.close()
    }

    func end(with update: CacheUpdate) {
      let report = report
      cancel()
      report?(update)
    }
  }

  /// Tells the cache what has happened to a stream, as `ServiceSubscription` does.
  private func read(_ stream: Stream) {
    let broken = CacheUpdate.failed(.noLeader, retryIn: .zero)
    guard stream.report != nil else { return }
    if let server = stream.transport.server, !reaches(server) { return stream.end(with: broken) }
    guard let server else { return stream.end(with: .failed(.noServers)) }
    stream.transport.turn(simulation, at: server) { event in
      let view = stream.transport.view
      var answer = Answer(value: view.instances, at: view.position).untyped
      answer.isStreamed = true
      answer.isFiltered = view.isFiltered
      switch event {
      case .resumed: stream.report?(.answer(answer))
      case .changed(let before, let isSnapshot):
        agent.figures.refreshes += 1
        let isReplacement = isSnapshot && before.index == view.index && before.instances != view.instances
        stream.report?(.answer(answer, isReplacement: isReplacement))
      case .ended(.permissionDenied): stream.end(with: .failed(.tokenNotFound, retryIn: .milliseconds(200)))
      case .ended(.failedPrecondition): stream.end(with: .unsupported)
      case .ended(let code):
        if code == .unavailable { changeServer() }
        stream.end(with: broken)
      }
    }
  }
}

extension AgentConnections: EventStreams {
  var isSupported: Bool { true }
  var openCount: Int { streams.count }

  func stream(of service: StreamedService, _ options: QueryOptions, notBefore index: UInt64) -> any EventStream {
    Stream(token: options.token, notBefore: index, self)
  }

  func shutdown() { for call in calls { call.cancel() } }
}

extension AgentConnections: Backend {
  var datacenter: String { "dc1" }
  var datacenters: [String] { [datacenter] }
  var leaderAddress: String { "" }
  var peerAddresses: [String] { [] }

  var leaderSilence: GoDuration? {
    guard let server, server.isRunning, !server.machine.isLeader,
      let age = server.leaderContact(now: simulation.cluster.now).age, age > LeaderSilence.limit
    else { return nil }
    return GoDuration(age)
  }

  func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    let call = Call(query, options, fail: { completion(.failure($0)) }) {
      [unowned self] call, server in
      execute(query, options, at: server) { [self] result in
        agent.later(delay) { [self] in
          if call.isOver { return }
          call.cancel()
          if result.error != nil { failedAt = agent.now }
          if result.error == nil, options.position.accessIndex > 0 { agent.figures.refreshes += 1 }
          completion(result)
        }
      }
    }
    unsent.append(call)
    return call
  }

  func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) { preconditionFailure("this agent only reads") }

  func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) { preconditionFailure("this agent only reads") }

  func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) { preconditionFailure("this agent only reads") }
}
