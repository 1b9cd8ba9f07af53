import Basics
package import Model
package import NIOCore
package import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore
import ProconsulTelemetry
import Synchronization

/// Resolves tokens from this server's state.
///
/// Two caches make this fast: the authorizers of tokens, and the compiled rules of sets of policies. After a change to any token,
/// policy or role, a cached token is compared with the state on its next use, which costs less than resolving it.
package final class TokenResolver: AuthorizerResolver {
  /// A class, so that a lookup retains only one object.
  private final class CachedToken: Sendable {
    /// The token's row; nil for the anonymous token of a new cluster.
    let row: Row<ACLToken>?
    let authorizer: any Authorizer
    let expiration: Timestamp?
    let rulesKey: [String]

    init(_ row: Row<ACLToken>?, _ authorizer: any Authorizer, rulesKey: [String]) {
      self.row = row
      self.authorizer = authorizer
      self.rulesKey = rulesKey
      expiration = row?.value.expirationTime
    }
  }

  private struct Entry {
    let token: CachedToken
    /// The version of the state in which the cached token was last known to be correct.
    let version: AccessVersion
    let accessIndex: UInt64
  }

  /// Tokens with the same rules share this copy of the key. The key is large: as in Consul, the ID of an identity's
  /// policy spells out its rules.
  private typealias KeyedRules = (key: [String], rules: CompiledRules)

  private struct Cache {
    var version: AccessVersion?
    var recovery: (secret: Secret, authorizer: any Authorizer)?
    var tokens = ExpiringTable<Secret, Entry>(TokenResolver.retention)
    /// By the versions of the policies, in order.
    var rules = ExpiringTable<[String], KeyedRules>(TokenResolver.retention)

    /// Sweeps the caches only when the version changes. Each token then uses its rules again before they can become
    /// idle. Otherwise streams and blocking queries would mistake recompiled rules for a change of their permissions.
    mutating func advance(to new: AccessVersion, now: NIODeadline) {
      version = new
      guard rules.isSweepDue(now: now) else { return }
      rules.sweep(now: now) { _ in .ordinary }
      tokens.sweep(now: now) { _ in .ordinary }
    }
  }

  /// The limits of both caches: tokens and compiled rules. Only existing tokens are cached, and a datacenter may have
  /// one for each pod.
  static let retention = Retention(countMax: 262_144, idleTime: .minutes(5), idleMax: 256)

  package let settings: AccessControlSettings
  private let datacenter: String
  private let state: @Sendable () -> StateSnapshot
  private let now: @Sendable () -> Timestamp
  private let clock: @Sendable () -> NIODeadline
  private let cache = Mutex(Cache())
  private let isSetBack = Mutex<@Sendable () -> Bool>({ false })

  /// - Parameter clock: determines the age of compiled rules.
  package init(
    _ settings: AccessControlSettings, datacenter: String, clock: @escaping @Sendable () -> NIODeadline = { .now() },
    now: @escaping @Sendable () -> Timestamp = { WallClock.now() },
    state: @escaping @Sendable () -> StateSnapshot
  ) {
    self.settings = settings
    self.datacenter = datacenter
    self.clock = clock
    self.now = now
    self.state = state
  }

  /// Sets the agent recovery token, which allows access to this agent while no server is reachable; empty for none.
  package func setRecoveryToken(_ secret: Secret) {
    let authorizer = AgentRecovery.authorizer(node: settings.nodeName, fallback: settings.fallback)
    cache.withLock { $0.recovery = secret.isEmpty ? nil : (secret, authorizer) }
  }

  /// Resolves only the recovery token while damage has taken the state back to a time when revoked tokens were still valid.
  /// That can only hold from the start on, so no token is cached then.
  package func refuseTokens(while condition: @escaping @Sendable () -> Bool) { isSetBack.withLock { $0 = condition } }

  /// Whether this is a token of the state or the recovery token.
  package func contains(_ token: String) -> Bool {
    let secret = token.isEmpty ? ACLToken.anonymousSecret : Secret(token)
    let snapshot = state()
    let version = snapshot.accessVersion
    // A cache hit avoids hashing the secret.
    let isKnown = cache.withLock { cache in
      cache.recovery?.secret == secret
        || cache.tokens[secret].map { $0.version == version && $0.token.row != nil } == true
    }
    return isKnown || snapshot.aclTokenRow(secret: secret) != nil
  }

  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    let secret = token.isEmpty ? ACLToken.anonymousSecret : Secret(token)
    let snapshot = state()
    let version = snapshot.accessVersion
    let (recovery, known) = cache.withLock { cache -> ((any Authorizer)?, Entry?) in
      if cache.recovery?.secret == secret { return (cache.recovery?.authorizer, nil) }
      if cache.version != version { cache.advance(to: version, now: clock()) }
      return (nil, cache.tokens.use(secret))
    }
    if let recovery { return recovery }
    let found: CachedToken
    if let known, known.version == version {
      TokenMetrics.cacheHit.increment()
      found = known.token
    } else {
      guard !isSetBack.withLock({ $0 })() else { throw .unavailable }
      found = try refresh(known, secret, isAnonymous: token.isEmpty, in: snapshot)
    }
    if let expiration = found.expiration, expiration <= now() { throw .notFound }
    return found.authorizer
  }

  package func lifetime(of token: String) -> Int64? {
    guard let expiration = state().aclTokenRow(secret: Secret(token))?.value.expirationTime else { return nil }
    let now = now()
    let (seconds, overflow) = (expiration.seconds &- now.seconds).multipliedReportingOverflow(by: 1_000_000_000)
    return overflow ? nil : seconds &+ Int64(expiration.nanoseconds) &- Int64(now.nanoseconds)
  }

  // MARK: Resolving

  /// Updates a token's cache entry to the version of `snapshot`.
  private func refresh(_ known: Entry?, _ secret: Secret, isAnonymous: Bool, in snapshot: StateSnapshot)
    throws(AccessControlError) -> CachedToken
  {
    let start = MetricClock.now
    let row = snapshot.aclTokenRow(secret: secret).flatMap { $0.value.isDisabled ? nil : $0 }
    let found: CachedToken
    if let known, let row, Self.isUnchanged(known, row, in: snapshot) {
      TokenMetrics.cacheHit.increment()
      found = known.token
    } else {
      TokenMetrics.cacheMiss.increment()
      defer { TokenMetrics.resolved(since: start) }
      // A new cluster has no anonymous token yet.
      guard row != nil || isAnonymous else {
        if known != nil { cache.withLock { $0.tokens.remove(secret) } }
        throw settings.primary == nil && snapshot.awaitsBootstrap ? .notBootstrapped : .notFound
      }
      found = resolve(row, in: snapshot)
    }
    let entry = Entry(token: found, version: snapshot.accessVersion, accessIndex: snapshot.accessIndex)
    cache.withLock { cache in
      cache.tokens.insert(entry, for: secret) { _ in .ordinary }
      _ = cache.rules.use(found.rulesKey)
    }
    return found
  }

  /// Indexes cannot be compared across a restore, or with an earlier state.
  private static func isUnchanged(_ entry: Entry, _ row: Row<ACLToken>, in snapshot: StateSnapshot) -> Bool {
    entry.token.row === row && entry.version.generation == snapshot.generation && entry.accessIndex > 0
      && entry.accessIndex < snapshot.accessIndex
      && !snapshot.permissions(of: row.value, mayDifferSince: entry.accessIndex)
  }

  private func resolve(_ row: Row<ACLToken>?, in snapshot: StateSnapshot) -> CachedToken {
    let all = row.map { TokenPolicies($0.value, in: snapshot, datacenter: datacenter) }
    let scope = row?.value.scope ?? .default
    let policies = all?.policies ?? []
    let defaults = all?.defaults ?? []
    let version = CompiledRules.version(of: policies, defaults: defaults, for: row?.value)
    let (key, rules) = rules(for: version) {
      CompiledRules.compile(policies, defaults: defaults, of: scope, fallback: settings.fallback)
    }
    let accessor = row?.value.accessorID ?? ACLToken.anonymousAccessor
    let recorder = row.flatMap { settings.usage?.recorder(for: $0.value) }
    return CachedToken(
      row, PolicyAuthorizer(accessorID: accessor, of: scope, rules: rules, recorder: recorder), rulesKey: key)
  }

  private func rules(for key: [String], compile: () -> CompiledRules) -> KeyedRules {
    if let known = cache.withLock({ $0.rules.use(key) }) { return known }
    let compiled = (key, compile())
    return cache.withLock { cache in
      if let known = cache.rules[key] { return known }
      cache.rules.insert(compiled, for: key) { _ in .ordinary }
      return compiled
    }
  }
}

/// The permissions of the agent recovery token: write access to the agent, read access to all nodes.
package enum AgentRecovery {
  package static func authorizer(node: String, in scope: Scope = .default, fallback: CompiledRules.Fallback)
    -> any Authorizer
  {
    var agent = Rule(.agent, .write)
    agent.name = node
    var nodes = Rule(.node, .read)
    nodes.isPrefix = true
    var source = PolicySource(id: "agent-recovery", name: "agent-recovery", rules: [agent, nodes])
    source.scope = scope
    return PolicyAuthorizer(
      accessorID: "agent-recovery:\(node)", of: scope, rules: CompiledRules([source], of: scope, fallback: fallback))
  }
}
