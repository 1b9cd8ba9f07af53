import Basics
package import Model
package import NIOCore
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulPlantedBugs
import ProconsulTelemetry
import Synchronization

/// Resolves tokens by asking the servers, on client agents and for tokens that only the primary datacenter has. Results are
/// cached.
///
///     request ── cached? ──yes──▶ authorizer
///                  └─no──▶ ACL.TokenRead ──▶ servers, once for all requests with the same token
///
/// Newer servers return the token's policies and roles as well; for older ones, `TokenExpansion` requests them.
package final class RemoteTokenResolver: AuthorizerResolver {
  package struct Settings: Sendable {
    package var nodeName: String
    /// The default namespace of the agent's partition.
    package var scope = Scope.default
    /// The default policy, for resources without a matching rule.
    package var fallback = CompiledRules.Fallback.deny
    package var downPolicy = DownPolicy.extendCache
    /// TTLs of tokens, policies and roles. They are fetched together, so the shortest applies.
    package var tokenTTL = GoDuration.seconds(30)
    package var policyTTL = GoDuration.seconds(30)
    package var roleTTL = GoDuration.seconds(30)
    package var usage: UsageJournal?
    /// Runs before a token is looked up on the servers, and calls `done` on any thread.
    package var beforeLookup: (@Sendable (_ token: String, _ done: @escaping @Sendable () -> Void) -> Void)?

    package init(nodeName: String) { self.nodeName = nodeName }
  }

  private struct CachedToken {
    /// Nil if no token has this secret.
    let authorizer: PolicyAuthorizer?
    let expiration: Timestamp?
    /// Ids and modify indexes of the policies: unchanged policies are not compiled again.
    let policies: [String]
    var freshUntil: NIODeadline

    var standing: EntryStanding { authorizer == nil ? .empty : .ordinary }
  }

  private struct Cache {
    var known = ExpiringTable<Secret, CachedToken>(RemoteTokenResolver.retention)
    /// Requests that wait for a token being fetched.
    var waiting: [Secret: [@Sendable () -> Void]] = [:]
    var recovery: (secret: Secret, authorizer: any Authorizer)?
  }

  /// Idle tokens are kept for the down policy. None becomes idle during a blocking query, which needs it again to answer.
  static let retention = Retention(countMax: 16_384, idleTime: .minutes(11), idleMax: 512)

  /// A secret is often in use a moment before its token exists, as when a new cluster's first leader creates the management token.
  private static let firstMissLifetime = TimeAmount.seconds(1)

  private let settings: Settings
  private let lifetime: TimeAmount
  private let datacenter: String
  private let servers: any AccessControlServers
  private let loop: any EventLoop
  private let clock: @Sendable () -> NIODeadline
  private let now: @Sendable () -> Timestamp
  private let cache = Mutex(Cache())

  /// - Parameters:
  ///   - loop: the loop for server responses.
  ///   - clock: determines the age of cached tokens.
  package convenience init(
    _ settings: Settings, backend: any Backend, on loop: any EventLoop,
    clock: @escaping @Sendable () -> NIODeadline = { .now() },
    now: @escaping @Sendable () -> Timestamp = { WallClock.now() }
  ) {
    self.init(
      settings, datacenter: backend.datacenter, servers: BackendServers(backend: backend), on: loop, clock: clock,
      now: now)
  }

  /// - Parameter datacenter: this agent's datacenter, for policies that are limited to some.
  init(
    _ settings: Settings, datacenter: String, servers: any AccessControlServers, on loop: any EventLoop,
    clock: @escaping @Sendable () -> NIODeadline = { .now() },
    now: @escaping @Sendable () -> Timestamp = { WallClock.now() }
  ) {
    self.settings = settings
    self.datacenter = datacenter
    self.servers = servers
    self.loop = loop
    self.clock = clock
    self.now = now
    let ttl = min(settings.tokenTTL, settings.policyTTL, settings.roleTTL)
    lifetime = PlantedBug.staleToken.isActive ? .hours(24) : .nanoseconds(max(ttl.nanoseconds, 0))
  }

  /// Sets the agent recovery token, which allows access to this agent while no server is reachable; empty for none.
  package func setRecoveryToken(_ secret: Secret) {
    let authorizer = AgentRecovery.authorizer(node: settings.nodeName, in: settings.scope, fallback: settings.fallback)
    cache.withLock { $0.recovery = secret.isEmpty ? nil : (secret, authorizer) }
  }

  private static func secret(_ token: String) -> Secret { token.isEmpty ? ACLToken.anonymousSecret : Secret(token) }

  // MARK: Resolving

  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    let secret = Self.secret(token)
    let (known, recovery) = cache.withLock { ($0.known.use(secret), $0.recovery) }
    if let recovery, recovery.secret == secret { return recovery.authorizer }
    guard let known else { return downAuthorizer }
    TokenMetrics.cacheHit.increment()
    guard let authorizer = known.authorizer else { throw .notFound }
    if let expiration = known.expiration, expiration <= now() { throw .notFound }
    return authorizer
  }

  /// The permissions of an unknown token while no server is reachable.
  private var downAuthorizer: any Authorizer {
    let fallback: CompiledRules.Fallback = settings.downPolicy == .allow ? .allow : .deny
    return PolicyAuthorizer(accessorID: "", rules: CompiledRules([], fallback: fallback))
  }

  /// Whether a result for this token is cached, even an expired one.
  func isCached(_ token: String) -> Bool { cache.withLock { $0.known[Self.secret(token)] != nil } }

  /// Whether the token's permissions are known without querying a server.
  ///
  /// - Parameter kept: the token's last good answer, which is used unless a recent lookup is cached.
  package func recalls(_ token: String, kept: () -> TokenRead.Found?) -> Bool {
    if let known = cache.withLock({ $0.known[Self.secret(token)] }), known.freshUntil > clock() {
      return true
    }
    guard let found = kept(), found.isValid(in: datacenter), found.isExpanded else { return isCached(token) }
    store(TokenExpansion.withSyntheticPolicies(found), Self.secret(token))
    return true
  }

  package func knows(_ token: String) -> Bool {
    let secret = Self.secret(token)
    let (known, recovery) = cache.withLock { ($0.known.use(secret), $0.recovery) }
    if recovery?.secret == secret { return true }
    guard let known else { return false }
    if known.freshUntil > clock() { return true }
    // An unknown token may have been created meanwhile, so the request waits.
    guard settings.downPolicy == .asyncCache, known.authorizer != nil else { return false }
    find(token) {}
    return true
  }

  // MARK: Fetching

  package func find(_ token: String, _ done: @escaping @Sendable () -> Void) {
    let secret = Self.secret(token)
    TokenMetrics.cacheMiss.increment()
    let start = MetricClock.now
    let isFirst = cache.withLock { cache in
      cache.waiting[secret, default: []].append {
        TokenMetrics.resolved(since: start)
        done()
      }
      return cache.waiting[secret]?.count == 1
    }
    guard isFirst else { return }
    let lookUp: @Sendable () -> Void = { self.loop.execute { self.fetch(secret, .stale) } }
    if let prepare = settings.beforeLookup { prepare(token, lookUp) } else { lookUp() }
  }

  /// Any server may answer, but only the leader can confirm that a token does not exist.
  private func fetch(_ secret: Secret, _ consistency: QueryOptions.Consistency) {
    var options = QueryOptions(in: .default)
    options.token = secret == ACLToken.anonymousSecret ? "" : secret.revealed
    options.consistency = consistency
    let query = TokenRead(.secret(secret), datacenter: datacenter)
    servers.query(query, options, on: loop) { [self, options] result in
      switch result {
      case .success(let response):
        if response.value == nil, consistency == .stale { return fetch(secret, .leaseBased) }
        guard let found = response.value, found.isValid(in: datacenter) else { return store(nil, secret) }
        if found.token.local, servers.areInOtherDatacenter { return store(nil, secret) }
        TokenExpansion(servers, options, on: loop).expand(found) { [self] result in
          switch result {
          case .success(let all): store(all, secret)
          case .failure: failed(secret)
          }
        }
      case .failure(.tokenNotFound):
        if consistency == .stale { return fetch(secret, .leaseBased) }
        store(nil, secret)
      case .failure: failed(secret)
      }
    }
  }

  private func store(_ found: TokenRead.Found?, _ secret: Secret) {
    let policies = found.map { CompiledRules.version(of: $0.policies, defaults: $0.defaults, for: $0.token) } ?? []
    let before = cache.withLock { $0.known[secret] }
    var authorizer: PolicyAuthorizer?
    if let found {
      // Unchanged rules keep the same object, which shows callers that nothing has changed.
      if let old = before?.authorizer, before?.policies == policies, old.accessorID == found.token.accessorID {
        authorizer = old
      } else {
        authorizer = found.authorizer(
          fallback: settings.fallback, in: datacenter, recorder: settings.usage?.recorder(for: found.token))
      }
    } else if secret == ACLToken.anonymousSecret {
      // A new cluster has no anonymous token yet.
      authorizer = PolicyAuthorizer(
        accessorID: ACLToken.anonymousAccessor, rules: CompiledRules([], fallback: settings.fallback))
    }
    let now = clock()
    let known = CachedToken(
      authorizer: authorizer, expiration: found?.token.expirationTime, policies: policies,
      freshUntil: now + (found == nil && before == nil ? min(Self.firstMissLifetime, lifetime) : lifetime))
    finish(secret) { cache in
      cache.known.insert(known, for: secret, standing: \.standing)
      // Only here does the table grow, and no token is lost while the servers are unreachable.
      if cache.known.isSweepDue(now: now) { cache.known.sweep(now: now, standing: \.standing) }
    }
  }

  /// No server is reachable.
  private func failed(_ secret: Secret) {
    finish(secret) { cache in
      switch settings.downPolicy {
      case .extendCache, .asyncCache:
        guard var known = cache.known[secret] else { return }
        // Restart the TTL, so that not every request waits for the timeout.
        known.freshUntil = clock() + lifetime
        cache.known.insert(known, for: secret, standing: \.standing)
      case .allow, .deny: cache.known.remove(secret)
      }
    }
  }

  private func finish(_ secret: Secret, _ change: (inout sending Cache) -> Void) {
    let waiting = cache.withLock { cache in
      change(&cache)
      return cache.waiting.removeValue(forKey: secret) ?? []
    }
    for done in waiting { done() }
  }
}
