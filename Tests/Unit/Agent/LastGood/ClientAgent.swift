import Logging
import Model
import NIOCore
import NIOEmbedded
import ProconsulBackendTestSupport
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

@testable import ProconsulLastGood

/// Servers with one service, which also answer surveys and stream that service.
final class ScriptedCluster: ServerSurvey, EventStreams, EventStream {
  let loop = EmbeddedEventLoop()
  let backend = ScriptedBackend<[ServiceInstance]>(
    [instance("far", on: "far", tags: ["blue"])], index: 2, answersAtOnce: false
  ) {
    instances, _ in .success(instances)
  }
  let state = Mutex(
    (condition: ServerCondition.well, identity: ClusterIdentity(id: "first", isAccepted: false), connections: 0))
  let isSupported = true
  let openCount = 0

  var condition: ServerCondition { state.withLock { $0.condition } }
  var connectionCount: Int { state.withLock { $0.connections } }

  func become(_ condition: ServerCondition) {
    state.withLock { if exchange(&$0.condition, with: condition) == .gone { $0.connections += 1 } }
    backend.become(condition)
  }

  func survey(on loop: any EventLoop, _ completion: @escaping @Sendable (ClusterIdentity?) -> Void) {
    loop.scheduleTask(in: condition == .frozen ? .seconds(1) : .zero) { [self] in
      completion(state.withLock { $0.condition == .well ? $0.identity : nil })
    }
  }

  func stream(of service: StreamedService, _ options: QueryOptions, notBefore index: UInt64) -> any EventStream { self }
  func shutdown() {}

  func open(_ report: @escaping @Sendable (CacheUpdate) -> Void) -> (any PendingQuery)? {
    let stream = ReplaceableQuery()
    follow(after: 0, stream, report)
    return stream
  }

  private func follow(
    after index: UInt64, _ stream: ReplaceableQuery, _ report: @escaping @Sendable (CacheUpdate) -> Void
  ) {
    var options = QueryOptions(in: .default)
    options.minIndex = index
    stream.replace(
      by: backend.query(HealthServiceNodes(service: "web"), options, on: loop) { [self] result in
        guard case .success(let answer) = result else {
          return report(.failed(.noServers, retryIn: .milliseconds(200)))
        }
        report(.answer(answer.with(answer.value)))
        follow(after: answer.index, stream, report)
      })
  }
}

/// The cache and the keeper of the agent `here`, with a clock of their own.
final class ClientAgent: KeeperEnvironment {
  /// The results of one read; there must never be two.
  final class Results: Sendable {
    let all = Mutex<[Result<Answer<[ServiceInstance]>, ServerError>]>([])

    var count: Int { all.withLock { $0.count } }
    var answer: Answer<[ServiceInstance]>? { try? all.withLock { $0.first }?.get() }
  }

  let servers = ScriptedCluster()
  let keeper: AnswerKeeper
  let cache: AgentCache
  private let local = Mutex((instances: [ServiceInstance](), revision: 0))
  let nodeCount = 1
  let serverAddresses = ["server"]
  let memberStates: [String: Bool] = [:]
  let listingTokens: Set = [""]
  let registeringTokens: Set<String> = []

  /// Unless it lists services, it has read `web` once.
  init(streams: Bool = false, _ configure: (inout LastGoodSettings) -> Void = { _ in }) {
    var settings = LastGoodSettings()
    configure(&settings)
    let time: @Sendable () -> Int = { [servers] in 1000 + Int(servers.loop.now.uptimeNanoseconds / 1_000_000_000) }
    keeper = AnswerKeeper(
      settings, servers: servers, on: servers.loop, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
      time: time)
    cache = AgentCache(
      backend: servers.backend, streams: streams ? servers : nil, lastGood: keeper, isRemote: { _ in true }, time: time)
    keeper.start(self)
    guard settings.services.isEmpty else { return }
    _ = read()
    keeper.writer.finish(settings)
    pass(.milliseconds(250))
  }

  deinit {
    cache.shutdown()
    keeper.stop()
  }

  var own: [ServiceInstance] {
    get { local.withLock { $0.instances } }
    set { local.withLock { $0 = (newValue, $0.revision + 1) } }
  }
  var catalog: [ServiceInstance] { servers.backend.content.withLock { $0 } }
  var localRevision: Int { local.withLock { $0.revision } }
  var isSynced: Bool { Array(catalog.dropFirst()) == own }
  var registrations: LocalKnowledge { LocalKnowledge(own) }

  func knownReader(token: String, in scope: Scope) -> Reader? { registrations.reader() }
  func findServers(at addresses: [String]) {}
  func refreshPermissions(of token: String, _ changed: @escaping @Sendable () -> Void) {}
  func serversReturned() {}
  func prepareForOutage() {}

  func sync() { if servers.condition == .well, !isSynced { servers.backend.change { $0 = $0.prefix(1) + own } } }
  func pass(_ time: TimeAmount) { servers.loop.advanceTime(by: time) }

  func read(tags: [String] = [], after index: UInt64 = 0, _ configure: (inout QueryOptions) -> Void = { _ in })
    -> Results
  {
    var options = QueryOptions(in: .default)
    options.consistency = .stale
    options.acceptsLastGood = true
    options.minIndex = index
    configure(&options)
    let results = Results()
    cache.read(
      HealthServiceNodes(service: "web", tags: tags), options, isCached: options.cache != nil, on: servers.loop
    ) { result in
      results.all.withLock { $0.append(result) }
    }
    servers.loop.run()
    return results
  }
}
