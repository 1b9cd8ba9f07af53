import Model
import NIOCore
import NIOEmbedded
import ProconsulAuthorization
import ProconsulBackendTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore

/// What the servers know, and how often they were asked.
private struct KnownTokens {
  var found: Result<TokenRead.Found?, ServerError> = .success(nil)
  var calls: [QueryOptions.Consistency] = []
  var tokens: [String] = []
  var policies: [ACLPolicy] = []
  var roles: [ACLRole] = []

  mutating func reply(to query: any ReadQuery, _ options: QueryOptions) -> Result<any Sendable, ServerError> {
    tokens.append(options.token)
    if let query = query as? PolicyResolve { return .success(policies.filter { query.ids.contains($0.id) }) }
    if let query = query as? RoleResolve { return .success(roles.filter { query.ids.contains($0.id) }) }
    calls.append(options.consistency)
    return found.map { $0 as any Sendable }
  }
}

/// Resolves tokens to permissions on an agent that has to ask the servers for them.
@Suite struct RemoteTokenResolverTests {
  private final class Time: Sendable {
    let now = Mutex(NIODeadline.uptimeNanoseconds(1_000_000_000))
    func advance(_ seconds: Int64) { now.withLock { $0 = $0 + .seconds(seconds) } }
  }

  private let servers = ScriptedBackend(KnownTokens()) { $0.reply(to: $1.query, $1.options) }
  private let loop = EmbeddedEventLoop()
  private let time = Time()

  private func resolver(_ downPolicy: DownPolicy = .extendCache) -> RemoteTokenResolver {
    var settings = RemoteTokenResolver.Settings(nodeName: "c1")
    settings.downPolicy = downPolicy
    let time = time
    return RemoteTokenResolver(
      settings, backend: servers, on: loop, clock: { time.now.withLock { $0 } },
      now: { Timestamp(unixSeconds: 1_000) })
  }

  private func found(_ rules: String, expires: Timestamp? = nil) -> TokenRead.Found {
    var token = ACLToken()
    (token.accessorID, token.secretID, token.expirationTime) = ("accessor", Secret("t"), expires)
    var policy = ACLPolicy()
    (policy.id, policy.name, policy.rules) = ("p", "p", rules)
    return TokenRead.Found(token: token, policies: [policy], roles: [])
  }

  private func answer(_ found: Result<TokenRead.Found?, ServerError>) {
    servers.content.withLock { $0.found = found }
  }

  private var calls: Int { servers.content.withLock { $0.calls.count } }

  /// What a request does that wants to know what its token may do.
  private func allows(_ resolver: RemoteTokenResolver, _ token: String, _ permission: Permission) -> Bool? {
    if !resolver.knows(token) {
      let isDone = Mutex(false)
      resolver.find(token) { isDone.withLock { $0 = true } }
      loop.run()
      #expect(isDone.withLock { $0 })
    }
    return (try? resolver.authorizer(for: token))?.allows(permission)
  }

  @Test func whatServersSaidIsRememberedForAWhile() {
    let resolver = resolver()
    answer(.success(found("node_prefix \"\" { policy = \"read\" }")))
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
    #expect(allows(resolver, "t", .nodeWrite("n")) == false)
    #expect(calls == 1 && servers.content.withLock { $0.tokens } == ["t"])
    answer(.success(found("node_prefix \"\" { policy = \"write\" }")))
    time.advance(29)
    #expect(allows(resolver, "t", .nodeWrite("n")) == false)
    time.advance(2)
    // The policy has another index now.
    var changed = found("node_prefix \"\" { policy = \"write\" }")
    changed.policies[0].modifyIndex = 9
    answer(.success(changed))
    #expect(allows(resolver, "t", .nodeWrite("n")) == true)
    #expect(calls == 2)
  }

  @Test func onlyTheLatestIdleTokensAreKept() {
    let resolver = resolver()
    answer(.success(found("")))
    for number in 0..<600 { _ = allows(resolver, "job-\(number)", .nodeRead("n")) }
    answer(.success(nil))
    _ = allows(resolver, "unknown", .nodeRead("n"))
    answer(.success(found("")))
    func kept(after seconds: Int64) -> [Int] {
      time.advance(seconds)
      _ = allows(resolver, "t", .nodeRead("n"))
      return (0..<600).filter { resolver.isCached("job-\($0)") }
    }
    _ = kept(after: 30)
    // The longest blocking query, with its jitter.
    #expect(kept(after: 638).count == 600)
    #expect(kept(after: 30) == Array(88..<600))
    #expect(!resolver.isCached("unknown"))
  }

  @Test(arguments: [(misses: 1, isKnown: true), (misses: 2, isKnown: false)])
  func anUnknownSecretIsLookedUpOnceMoreAfterASecond(misses: Int, isKnown: Bool) {
    let resolver = resolver()
    for _ in 0..<misses {
      #expect(allows(resolver, "t", .nodeRead("n")) != true)
      time.advance(1)
    }
    answer(.success(found(#"node_prefix "" { policy = "read" }"#)))
    #expect((allows(resolver, "t", .nodeRead("n")) == true) == isKnown)
  }

  @Test func unknownSecretsDoNotDisplaceATokenThatAnOutageNeeds() {
    let resolver = resolver()
    answer(.success(found(#"node_prefix "" { policy = "read" }"#)))
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
    answer(.success(nil))
    for number in 0...RemoteTokenResolver.retention.countMax { _ = allows(resolver, "\(number)", .nodeRead("n")) }
    #expect(!resolver.isCached("0"))
    answer(.failure(.noServers))
    time.advance(31)
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
  }

  @Test func laterRulesNeverHaveTheIdentityOfEarlierOnes() throws {
    let resolver = resolver()
    var identities: Set<RulesIdentity?> = []
    for index: UInt64 in 1...50 {
      var changed = found("")
      changed.policies[0].modifyIndex = index
      answer(.success(changed))
      time.advance(31)
      _ = allows(resolver, "t", .nodeRead("n"))
      identities.insert(try resolver.authorizer(for: "t").identity)
    }
    #expect(identities.count == 50)
  }

  /// Older servers leave it to the agents to ask what a token comes to.
  @Test func whatServersOnlyNameIsAskedForWithTheSameToken() {
    func policy(_ id: String, _ rules: String) -> ACLPolicy {
      var policy = ACLPolicy()
      (policy.id, policy.name, policy.rules) = (id, id, rules)
      return policy
    }
    var role = ACLRole()
    (role.id, role.policies) = ("r", [ACLLink(id: "of-role")])
    var service = ACLServiceIdentity()
    service.serviceName = "web"
    role.serviceIdentities = [service]
    let known = role
    servers.content.withLock { state in
      state.policies = [
        policy("own", "key \"a\" { policy = \"write\" }"), policy("of-role", "key \"b\" { policy = \"write\" }"),
        policy("of-others", "key \"c\" { policy = \"write\" }"),
      ]
      state.roles = [known]
    }
    var token = ACLToken()
    (token.accessorID, token.secretID) = ("accessor", Secret("t"))
    (token.policies, token.roles) = ([ACLLink(id: "own")], [ACLLink(id: "r")])
    answer(.success(TokenRead.Found(token: token, policies: [], roles: [])))
    let resolver = resolver()
    #expect(allows(resolver, "t", .keyWrite("a")) == true)
    #expect(allows(resolver, "t", .keyWrite("b")) == true)
    #expect(allows(resolver, "t", .keyWrite("c")) == false)
    #expect(allows(resolver, "t", .serviceWrite("web")) == true)
    #expect(allows(resolver, "t", .serviceWrite("db")) == false)
    // The token, its role, and the policies of both.
    #expect(servers.content.withLock { $0.tokens } == ["t", "t", "t"])
  }

  @Test func whoWaitsForTheSameTokenSharesOneCall() {
    let resolver = resolver()
    answer(.success(found("")))
    let done = Mutex(0)
    for _ in 0..<3 { resolver.find("t") { done.withLock { $0 += 1 } } }
    loop.run()
    #expect(done.withLock { $0 } == 3)
    #expect(calls == 1)
  }

  /// A follower may not have heard of it yet.
  @Test func thatThereIsNoSuchTokenIsBelievedTheLeaderOnly() {
    let resolver = resolver()
    #expect(allows(resolver, "t", .nodeRead("n")) == nil)
    #expect(servers.content.withLock { $0.calls } == [.stale, .leaseBased])
    answer(.failure(.tokenNotFound))
    #expect(allows(resolver, "u", .nodeRead("n")) == nil)
    #expect(calls == 4)
    // Who has no token is not unknown.
    answer(.success(nil))
    #expect(allows(resolver, "", .nodeRead("n")) == false)
  }

  @Test func tokensEndInTime() {
    let resolver = resolver()
    answer(.success(found("node_prefix \"\" { policy = \"read\" }", expires: Timestamp(unixSeconds: 999))))
    #expect(allows(resolver, "t", .nodeRead("n")) == nil)
  }

  @Test(arguments: [
    // (policy, before the servers are gone, of a remembered token after its time, of one that nobody knows)
    (DownPolicy.allow, true, true), (.deny, false, false), (.extendCache, true, false),
    (.asyncCache, true, false),
  ]) func withoutServersTheDownPolicyDecides(
    _ policy: DownPolicy, _ remembered: Bool, _ unknown: Bool
  ) {
    let resolver = resolver(policy)
    answer(.success(found("node_prefix \"\" { policy = \"read\" }")))
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
    answer(.failure(.noServers))
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
    time.advance(31)
    #expect(allows(resolver, "t", .nodeRead("n")) == remembered || policy == .asyncCache)
    loop.run()
    #expect(allows(resolver, "t", .nodeRead("n")) == remembered)
    #expect(allows(resolver, "u", .nodeRead("n")) == unknown)
    answer(.success(found("node_prefix \"\" { policy = \"read\" }")))
    #expect(allows(resolver, "u", .nodeRead("n")) == true)
  }

  @Test func serversThatAreGoneAreAskedOncePerLifetime() {
    let resolver = resolver()
    answer(.success(found("node_prefix \"\" { policy = \"read\" }")))
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
    answer(.failure(.noServers))
    for _ in 0..<3 {
      time.advance(20)
      #expect(allows(resolver, "t", .nodeRead("n")) == true)
    }
    #expect(calls == 2)
  }

  @Test func cachedTokensAreRefreshedInTheBackground() {
    let resolver = resolver(.asyncCache)
    answer(.success(found("node_prefix \"\" { policy = \"read\" }")))
    #expect(allows(resolver, "t", .nodeRead("n")) == true)
    time.advance(31)
    var changed = found("")
    changed.policies[0].modifyIndex = 9
    answer(.success(changed))
    #expect(resolver.knows("t"))
    #expect((try? resolver.authorizer(for: "t"))?.allows(.nodeRead("n")) == true)
    loop.run()
    #expect((try? resolver.authorizer(for: "t"))?.allows(.nodeRead("n")) == false)
  }

  @Test func theRecoveryTokenNeedsNoServers() {
    let resolver = resolver(.deny)
    answer(.failure(.noServers))
    resolver.setRecoveryToken(Secret("emergency"))
    #expect(resolver.knows("emergency"))
    #expect(allows(resolver, "emergency", .agentWrite("c1")) == true)
    #expect(allows(resolver, "emergency", .agentWrite("other")) == false)
    #expect(calls == 0)
  }
}
