import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulKernel
import ProconsulProxyConfiguration
import Synchronization

/// The watches that proxies depend on. Each query is watched once for all proxies with the same token.
final class QueryWatches: Sendable {
  /// How long an unused watch is kept, in case a proxy needs it again.
  private static let grace = TimeAmount.seconds(30)

  private let cache: AgentCache
  private let leaves: LeafCertificates
  private let loop: any EventLoop
  /// Nil after shutdown. Computations still running then get no results, and no queries start.
  private let table = Mutex<[CacheKey: any AnyQueryWatch]?>([:])

  init(cache: AgentCache, leaves: LeafCertificates, on loop: any EventLoop) {
    self.cache = cache
    self.leaves = leaves
    self.loop = loop
  }

  var count: Int { table.withLock { $0?.count ?? 0 } }

  /// The latest result of a query.
  fileprivate func watch<Query: CacheableQuery>(_ query: Query, _ options: QueryOptions, for dependent: any Dependent)
    -> WatchedResult<Query.Reply>
  {
    read(CacheKey(query: query, options), for: dependent) { makeWatch(query, options) { $0 } }
  }

  /// The outline of a service's instances in the local datacenter.
  fileprivate func outline(
    of query: HealthServiceNodes, _ options: QueryOptions, for dependent: any Dependent
  ) -> WatchedResult<InstanceOutline> {
    read(CacheKey(query: OutlineQuery(instances: query), options), for: dependent) {
      makeWatch(query, options) { InstanceOutline($0) }
    }
  }

  private struct OutlineQuery: Hashable, Sendable {
    var instances: HealthServiceNodes
  }

  /// - Parameter reduce: the part of a result that dependents get, and whose changes they learn of.
  private func makeWatch<Query: CacheableQuery, Value>(
    _ query: Query, _ options: QueryOptions, _ reduce: @escaping @Sendable (Query.Reply) -> Value
  ) -> QueryWatch<Value> {
    QueryWatch(Query.method, on: loop, waits: Query.canBlock) { [cache] position, loop, completion in
      var options = options
      options.consistency = .stale
      options.follow(after: position)
      return query.fetch(from: cache, options, on: loop) { result in
        completion(result.map { Answer(value: reduce($0.value), at: $0.position) })
      }
    }
  }

  /// The certificate of a service.
  fileprivate func certificate(
    of service: String, hosts: [String], _ options: QueryOptions, for dependent: any Dependent
  ) -> WatchedResult<IssuedCertificate> {
    read(CacheKey(query: LeafQuery(service: service, hosts: hosts), options), for: dependent) {
      [leaves, loop] in
      QueryWatch("ConnectCA.Sign", on: loop, waits: true) { position, loop, completion in
        leaves.certificate(
          for: ServiceName(service, in: options.scope), hosts: hosts, token: options.token, minIndex: position.index,
          maxTime: BlockingTime.waitMax,
          on: loop,
          completion)
      }
    }
  }

  private struct LeafQuery: Hashable, Sendable {
    var service: String
    var hosts: [String]
  }

  private func read<Reply>(
    _ key: CacheKey, for dependent: any Dependent, _ make: () -> QueryWatch<Reply>
  ) -> WatchedResult<Reply> {
    let (found, begins) = table.withLock { table -> (WatchedResult<Reply>, Bool) in
      if let watch = table?[key] as? QueryWatch<Reply> {
        return (WatchedResult(watch, for: dependent), false)
      }
      let watch = make()
      table?[key] = watch
      return (WatchedResult(watch, for: dependent), table != nil)
    }
    if begins { found.watch.begin() }
    return found
  }

  /// Unsubscribes `dependent` from the watches.
  func release(_ watches: [any AnyQueryWatch], _ dependent: any Dependent) {
    for watch in watches { watch.release(dependent) }
    dropLater(watches)
  }

  /// Stops each of the watches that has no dependents, unless it gains one soon.
  func dropLater(_ watches: [any AnyQueryWatch]) {
    let unused = watches.filter { !$0.isNeeded }.map { (watch: $0, reads: $0.reads) }
    guard !unused.isEmpty, table.withLock({ $0 != nil }) else { return }
    // A watch that was read in the meantime gets its own grace period when it is released again.
    loop.scheduleTask(in: Self.grace) { [weak self] in
      self?.drop(unused.filter { $0.watch.reads == $0.reads }.map(\.watch))
    }
  }

  private func drop(_ watches: [any AnyQueryWatch]) {
    if watches.isEmpty { return }
    let ids = Set(watches.map { ObjectIdentifier($0) })
    let ended = table.withLock { table in
      let ended = (table ?? [:]).filter { ids.contains(ObjectIdentifier($0.value)) && !$0.value.isNeeded }
      for key in ended.keys { table?[key] = nil }
      return Array(ended.values)
    }
    for watch in ended { watch.end() }
  }

  func stop() {
    let all = table.withLock { table in
      defer { table = nil }
      return Array((table ?? [:]).values)
    }
    for watch in all { watch.end() }
  }
}

/// A result at the time it was read, and the watch that provides later ones.
private struct WatchedResult<Reply: Sendable> {
  let watch: QueryWatch<Reply>
  let reply: Reply?
  let isAnswered: Bool

  init(_ watch: QueryWatch<Reply>, for dependent: any Dependent) {
    self.watch = watch
    (reply, isAnswered) = watch.read(for: dependent)
  }
}

/// The inputs of one run of a computation.
struct WatchedInputs: ProxyInputs {
  private let watches: QueryWatches
  private let token: String
  private let dependent: any Dependent
  private let kept: KeptParts?
  /// The watches that the run has read.
  private(set) var used: [ObjectIdentifier: any AnyQueryWatch] = [:]
  /// The required queries that are still pending.
  private(set) var missing: Set<String> = []
  /// Whether any result is still pending, such as the instances of another datacenter.
  private(set) var isProvisional = false

  init(_ watches: QueryWatches, token: String, for dependent: any Dependent, keeping kept: KeptParts? = nil) {
    self.kept = kept
    self.watches = watches
    self.token = token
    self.dependent = dependent
  }

  var isWaiting: Bool { !missing.isEmpty }

  mutating func answer<Query: CacheableQuery>(
    _ query: Query, of scope: Scope, in datacenter: String, isRequired: Bool
  ) -> Query.Reply? {
    take(watches.watch(query, options(scope, in: datacenter), for: dependent), isRequired: isRequired)
  }

  mutating func outline(of query: HealthServiceNodes, in scope: Scope) -> InstanceOutline? {
    take(watches.outline(of: query, options(scope), for: dependent), isRequired: true)
  }

  mutating func certificate(of service: ServiceName, hosts: [String]) -> IssuedCertificate? {
    take(watches.certificate(of: service.name, hosts: hosts, options(service.scope), for: dependent), isRequired: true)
  }

  mutating func parts<Recipe: PartRecipe>(_ recipes: [Recipe], in context: Recipe.Context) -> [Recipe.Part] {
    guard let kept, recipes.count >= KeptParts.countMin else {
      return recipes.map { $0.make(in: context, from: &self) }
    }
    return kept.parts(recipes, in: context, for: dependent) { recipe, reader in
      var own = WatchedInputs(watches, token: token, for: reader)
      let part = recipe.make(in: context, from: &own)
      missing.formUnion(own.missing)
      if own.isProvisional { isProvisional = true }
      return (part, own)
    }
  }

  private func options(_ scope: Scope, in datacenter: String = "") -> QueryOptions {
    var options = QueryOptions(in: scope)
    options.datacenter = datacenter
    options.token = token
    return options
  }

  private mutating func take<Reply>(_ answer: WatchedResult<Reply>, isRequired: Bool) -> Reply? {
    used[ObjectIdentifier(answer.watch)] = answer.watch
    if isRequired, !answer.isAnswered { missing.insert(answer.watch.subject) }
    if !answer.isAnswered, !answer.watch.isFailing { isProvisional = true }
    return answer.reply
  }
}
