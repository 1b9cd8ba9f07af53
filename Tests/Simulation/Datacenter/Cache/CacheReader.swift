import Model
import NIOCore
import NIOEmbedded
@testable import ProconsulBaseSubjects

@testable import ProconsulKernel
@testable import ProconsulStore

/// Reads a tenant's view of the service through the agent's cache, again and again, and checks what the manual promises
/// (reference/guarantees.md, "Discovery"; guides/watches.md, "Caching").
final class CacheReader: SimulatedClient, @unchecked Sendable {
  // Sendable: a simulation has one thread.

  enum Kind: CaseIterable {
    /// The service's health in the default mode.
    case plain
    /// The same with `?stale`, so often that the agent is busy.
    case stale
    /// Blocking queries for the health, with a short wait.
    case blocking
    /// `?cached`. A stream updates the health, and a blocking query updates the catalog's list.
    case cachedHealth, cachedCatalog
    /// Waits for each change of the result or of the permissions, as a proxy does.
    case followedHealth, followedCatalog
    /// `?cached` with `max-age` and `stale-if-error`, for a query that cannot block.
    case onDemand

    var follows: Bool { self == .followedHealth || self == .followedCatalog }
    var isCached: Bool { ![.plain, .stale, .blocking].contains(self) }
  }

  /// With its jitter, this wait always ends within the same tick of the agent.
  private static let wait = GoDuration.milliseconds(1020)
  /// In seconds.
  private static let maxAge: UInt64 = 1
  private static let staleIfError: UInt64 = 2

  let number: Int
  let onlyReads = true
  /// A hash of all results and their times.
  private(set) var fingerprint: UInt64 = 0
  private let kind: Kind
  private let tenant: Tenant
  private unowned let agent: CachingAgent
  private var position = ReadPosition.start
  /// The index of the last result from a stream. Any other result may come from a server that is behind.
  private var streamedIndex: UInt64 = 0
  /// Nil after an error.
  private var instances: [ServiceInstance]?
  private var pending: (any PendingQuery)?
  /// When the current read began; nil between two reads.
  private var start: NIODeadline?
  private var wasAnsweredAfterHealing = false

  init(number: Int, _ kind: Kind, _ tenant: Tenant, _ agent: CachingAgent) {
    self.number = number
    self.kind = kind
    self.tenant = tenant
    self.agent = agent
  }

  func turn(_ simulation: DatacenterSimulation) {
    defer { simulation.resume(self) }
    guard start == nil else { return }
    start = agent.now
    read(options(simulation.plan.lie))
    agent.run()
  }

  func cancel() { pending?.cancel() }

  private func options(_ lie: DatacenterSimulation.Lie?) -> QueryOptions {
    var options = QueryOptions(in: .default)
    options.token = tenant.secret
    options.acceptsLastGood = true
    switch kind {
    case .plain: break
    case .stale: options.consistency = .stale
    case .blocking:
      options.minIndex = position.index
      options.maxTime = Self.wait
    case .cachedHealth, .cachedCatalog: options.cache = CacheFreshness()
    case .followedHealth, .followedCatalog: options.follow(after: position)
    case .onDemand:
      options.cache = CacheFreshness()
      options.cache?.maxAge = lie == .generousMaxAge ? 10 : Self.maxAge
      options.cache?.staleIfError = lie == .generousStaleIfError ? 10 : Self.staleIfError
    }
    return options
  }

  private func read(_ options: QueryOptions) {
    let health = HealthServiceNodes(service: Tenant.service)
    let done: @Sendable (Result<Answer<[ServiceInstance]>, ServerError>) -> Void = { [self] in received($0) }
    switch kind {
    case .stale:
      for _ in 0..<12 { agent.cache.query(health, options, on: agent.loop) { _ in }?.cancel() }
      fallthrough
    case .plain: pending = agent.cache.query(health, options, on: agent.loop, done)
    case .blocking:
      // Another spelling has an entry of its own, which shares the service's stream.
      let query = HealthServiceNodes(service: Tenant.service.uppercased())
      pending = agent.cache.query(query, options, on: agent.loop, done)
    case .cachedHealth, .followedHealth: pending = agent.cache.read(health, options, on: agent.loop, done)
    case .cachedCatalog, .followedCatalog:
      pending = agent.cache.read(CatalogServiceNodes(service: Tenant.service), options, on: agent.loop, done)
    case .onDemand:
      pending = agent.cache.read(OnDemandQuery(), options, on: agent.loop) { [self] result in
        if case .success(let answer) = result { checkAge(of: answer) }
        received(result.map { $0.with($0.value.instances) })
      }
    }
  }

  // MARK: The model

  private func received(_ result: Result<Answer<[ServiceInstance]>, ServerError>) {
    let simulation = agent.simulation
    if start.take() == nil { simulation.report("a \(kind) read of the cache is answered twice") }
    wasAnsweredAfterHealing = simulation.isLoadOver
    let answer = try? result.get()
    position = answer?.position ?? .start
    instances = answer?.value
    fingerprint = fingerprint &* 31 &+ position.index &+ agent.now.uptimeNanoseconds
    guard let answer else { return }
    count(answer)
    tenant.check(answer.value, at: position, simulation)
    guard answer.isStreamed else { return }
    if answer.index < streamedIndex {
      simulation.report("a \(kind) reader of the cache goes back from \(streamedIndex) to \(answer.index)")
    }
    streamedIndex = answer.index
  }

  private func count(_ answer: Answer<[ServiceInstance]>) {
    if answer.lastGoodAge != nil {
      agent.figures.lastGoodAnswers += 1
    } else if answer.cacheAge != nil {
      agent.figures.hits += 1
    } else if kind.isCached {
      agent.figures.misses += 1
    }
  }

  private func checkAge(of answer: Answer<OnDemandQuery.Reply>) {
    let age = agent.now - answer.value.fetchedAt
    let hasFailed = agent.outages.contact.isLost || agent.connections.failedAt >= start ?? agent.now
    // Ages are rounded down to seconds, and a result may wait for a survey before its age starts to count.
    let limit = TimeAmount.seconds(Int64(hasFailed ? Self.staleIfError : Self.maxAge)) + .milliseconds(1300)
    guard age > limit else { return }
    let directive = hasFailed ? "stale-if-error" : "max-age"
    agent.simulation.report("the cache serves a result of \(age.nanoseconds / 1_000_000) ms despite \(directive)")
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    guard kind.follows || wasAnsweredAfterHealing else { return "a \(kind) read of the cache is never answered" }
    return tenant.disagreement(of: "a \(kind) reader of the cache", seeing: instances, with: state, simulation)
  }
}

/// The service's health as a query that cannot block, like the execution of a prepared query.
private struct OnDemandQuery: CacheQuery {
  typealias Reply = (instances: [ServiceInstance], fetchedAt: NIODeadline)

  static let canBlock = false
  var storedName: (method: String, arguments: [UInt8]) { ("OnDemand", []) }
  static func stored(_ reply: Reply) -> [UInt8]? { HealthServiceNodes.stored(reply.instances) }
  static func reply(stored bytes: [UInt8]) -> Reply? { nil }

  func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    backend.query(HealthServiceNodes(service: Tenant.service), options, on: loop) { result in
      completion(result.map { $0.with(($0.value, loop.now)) })
    }
  }
}
