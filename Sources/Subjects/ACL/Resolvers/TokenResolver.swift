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
/// Two caches make this fast: the authorizers of tokens, valid until any token, policy or role changes, and the compiled rules
/// of sets of policies, which most changes leave valid.
package final class TokenResolver: AuthorizerResolver {
  private struct CachedToken {
    let authorizer: any Authorizer
    let expiration: Timestamp?
  }

  private struct Cache {
    var version: AccessVersion?
    var tokens: [Secret: CachedToken] = [:]
    /// By the versions of the policies, in order.
    var rules = ExpiringTable<[String], CompiledRules>(TokenResolver.retention)

    /// Drops the tokens of an earlier version. Rules are swept only here, when those of every cached token count as used: streams
    /// and blocking queries would take rules that are compiled again for a change of their permissions.
    mutating func advance(to new: AccessVersion, now: NIODeadline) {
      if rules.isSweepDue(now: now) { rules.sweep(now: now) { _ in .ordinary } }
      version = new
      tokens = [:]
    }
  }

  /// Of compiled rules. The cache of tokens has the same maximum, and is cleared when full.
  static let retention = Retention(countMax: 16_384, idleTime: .minutes(5), idleMax: 256)

  package let settings: AccessControlSettings
  private let datacenter: String
  private let state: @Sendable () -> StateSnapshot
  private let now: @Sendable () -> Timestamp
  private let clock: @Sendable () -> NIODeadline
  private let cache = Mutex(Cache())
  private let recovery = Mutex<(secret: Secret, authorizer: any Authorizer)?>(nil)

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
    recovery.withLock { $0 = secret.isEmpty ? nil : (secret, authorizer) }
  }

  /// Whether this is a token of the state or the recovery token.
  package func contains(_ token: String) -> Bool {
    let secret = token.isEmpty ? ACLToken.anonymousSecret : Secret(token)
    if let local = recovery.withLock({ $0 }), local.secret == secret { return true }
    let snapshot = state()
    let version = snapshot.accessVersion
    // The cache spares the digest of the secret. Only the anonymous token can be in it without being in the state.
    let isCached = cache.withLock { $0.version == version && $0.tokens[secret] != nil }
    return (isCached && secret != ACLToken.anonymousSecret) || snapshot.aclTokenRow(secret: secret) != nil
  }

  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    let secret = token.isEmpty ? ACLToken.anonymousSecret : Secret(token)
    if let local = recovery.withLock({ $0 }), local.secret == secret { return local.authorizer }
    let snapshot = state()
    let version = snapshot.accessVersion
    let known = cache.withLock { cache in
      if cache.version != version { cache.advance(to: version, now: clock()) }
      return cache.tokens[secret]
    }
    (known == nil ? TokenMetrics.cacheMiss : TokenMetrics.cacheHit).increment()
    if let known {
      if let expiration = known.expiration, expiration <= now() { throw .notFound }
      return known.authorizer
    }
    let start = MetricClock.now
    defer { TokenMetrics.resolution.record(since: start) }
    let found = try resolve(secret, isAnonymous: token.isEmpty, in: snapshot)
    cache.withLock { cache in
      guard cache.version == version else { return }
      if cache.tokens.count >= Self.retention.countMax { cache.tokens.removeAll() }
      cache.tokens[secret] = found
    }
    return found.authorizer
  }

  package func lifetime(of token: String) -> Int64? {
    guard let expiration = state().aclTokenRow(secret: Secret(token))?.value.expirationTime else { return nil }
    let now = now()
    let (seconds, overflow) = (expiration.seconds &- now.seconds).multipliedReportingOverflow(by: 1_000_000_000)
    return overflow ? nil : seconds &+ Int64(expiration.nanoseconds) &- Int64(now.nanoseconds)
  }

  // MARK: Resolving

  private func resolve(
    _ secret: Secret, isAnonymous: Bool, in snapshot: StateSnapshot
  ) throws(AccessControlError) -> CachedToken {
    guard let token = snapshot.aclTokenRow(secret: secret)?.value else {
      // A new cluster has no anonymous token yet.
      guard isAnonymous else {
        throw settings.primary == nil && snapshot.awaitsBootstrap ? .notBootstrapped : .notFound
      }
      return CachedToken(
        authorizer: PolicyAuthorizer(
          accessorID: ACLToken.anonymousAccessor, rules: rules(of: [], defaults: [], in: .default)), expiration: nil)
    }
    if token.isExpired(at: now()) { throw .notFound }
    let all = TokenPolicies(token, in: snapshot, datacenter: datacenter)
    let rules = rules(of: all.policies, defaults: all.defaults, in: token.scope)
    return CachedToken(
      authorizer: PolicyAuthorizer(accessorID: token.accessorID, of: token.scope, rules: rules),
      expiration: token.expirationTime)
  }

  private func rules(of policies: [ACLPolicy], defaults: [ACLPolicy], in scope: Scope) -> CompiledRules {
    let key = CompiledRules.version(of: policies, defaults: defaults, in: scope)
    if let known = cache.withLock({ $0.rules.use(key) }) { return known }
    let compiled = CompiledRules.compile(policies, defaults: defaults, of: scope, fallback: settings.fallback)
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
