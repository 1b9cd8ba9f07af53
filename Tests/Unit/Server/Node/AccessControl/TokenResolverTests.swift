import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore

/// Resolves tokens to permissions from the state of a server.
@Suite final class TokenResolverTests {
  private final class Clock: Sendable {
    let time = Mutex(Timestamp(unixSeconds: 1_000_000))
    var now: Timestamp { time.withLock { $0 } }
    var uptime: NIODeadline { .uptimeNanoseconds(0) + .seconds(now.unixSeconds) }
    func advance(_ seconds: Int64) { time.withLock { $0.seconds += seconds } }
  }

  private let store = StateStore()
  private let clock = Clock()
  private let resolver: TokenResolver
  private let index = Mutex<UInt64>(0)

  init() {
    let (store, clock) = (store, clock)
    resolver = TokenResolver(
      AccessControlSettings(nodeName: "s1"), datacenter: "dc1", clock: { clock.uptime }, now: { clock.now }
    ) {
      store.current
    }
  }

  @discardableResult
  private func apply(_ command: AccessControlCommand) -> CommandResult {
    store.apply(
      index: index.withLock {
        $0 += 1
        return $0
      }, .accessControl(command))
  }

  private func policy(_ id: String, _ rules: String, datacenters: [String] = []) {
    var policy = ACLPolicy()
    (policy.id, policy.name, policy.rules, policy.datacenters) = (id, "policy-\(id)", rules, datacenters)
    apply(.setPolicies(ACLPolicyBatchSetRequest([policy])))
  }

  private func token(_ secret: String, _ change: (inout ACLToken) -> Void) {
    var token = ACLToken()
    (token.accessorID, token.secretID) = ("accessor-\(secret)", Secret(secret))
    change(&token)
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    apply(.setTokens(request))
  }

  private func allows(_ secret: String, _ permission: Permission) -> Bool? {
    (try? resolver.authorizer(for: secret))?.allows(permission)
  }

  @Test func otherRulesWithTheSameIndexAfterARestoreAreInForce() throws {
    var empty = SnapshotDecoder()
    try store.current.write { try empty.consume($0) }
    let beginning = try empty.finish()
    for level in ["write", "read"] {
      store.replace(with: beginning)
      index.withLock { $0 = 0 }
      policy("p", "node \"n\" { policy = \"\(level)\" }")
      token("t") { $0.policies = [ACLLink(id: "p", name: "")] }
      #expect(allows("t", .nodeWrite("n")) == (level == "write"))
    }
  }

  @Test func beforeTheFirstTokenIsMadeClientsAreToldWhatIsMissing() {
    #expect(throws: AccessControlError.notBootstrapped) { try resolver.authorizer(for: "t") }
    var anonymous = ACLToken()
    (anonymous.accessorID, anonymous.secretID) = (ACLToken.anonymousAccessor, ACLToken.anonymousSecret)
    var request = ACLTokenBatchSetRequest()
    request.tokens = [anonymous]
    apply(.setTokens(request))
    #expect(throws: AccessControlError.notBootstrapped) { try resolver.authorizer(for: "t") }
    #expect(allows("", .keyRead("a")) == false)
    token("other") { _ in }
    #expect(throws: AccessControlError.notFound) { try resolver.authorizer(for: "t") }
  }

  @Test func aTokenThatWasResolvedIsContainedOnlyWhileTheStateHasIt() {
    #expect(allows("", .keyRead("a")) == false)
    #expect(!resolver.contains(""))
    token("t") { _ in }
    #expect(allows("t", .keyRead("a")) == false)
    #expect(resolver.contains("t"))
    apply(.deleteTokens(ACLTokenBatchDeleteRequest(["accessor-t"])))
    #expect(!resolver.contains("t"))
  }

  @Test(arguments: 0..<20 as Range<UInt64>) func aCachedTokenAlwaysHasTheRightsOfOneThatIsResolvedAnew(seed: UInt64) {
    var random = SeededRandom(seed: seed)
    let names = ["a", "b", "c"]
    func someLinks() -> [ACLLink] { names.filter { _ in Bool.random(using: &random) }.map { ACLLink(id: $0) } }
    for step in 0..<200 {
      let name = names[.random(in: 0..<3, using: &random)]
      switch Int.random(in: 0..<8, using: &random) {
      case 0, 1: policy(name, "key \"\(name)\" { policy = \"\(Bool.random(using: &random) ? "read" : "write")\" }")
      case 2: apply(.deletePolicies(ACLPolicyBatchDeleteRequest([name])))
      case 3:
        var role = ACLRole()
        role.id = name
        role.name = name
        role.policies = someLinks()
        apply(.setRoles(ACLRoleBatchSetRequest([role])))
      case 4: apply(.deleteRoles(ACLRoleBatchDeleteRequest([name])))
      case 5: apply(.deleteTokens(ACLTokenBatchDeleteRequest(["accessor-\(name)"])))
      default:
        token(name) { token in
          token.policies = Array(someLinks().prefix(1))
          token.roles = Array(someLinks().suffix(1))
        }
      }
      let fresh = TokenResolver(resolver.settings, datacenter: "dc1") { [store] in store.current }
      // A token that is not used at each step has to notice several changes at once.
      for secret in names where Bool.random(using: &random) {
        for permission in names.flatMap({ [Permission.keyRead($0), .keyWrite($0)] }) {
          #expect(
            allows(secret, permission) == (try? fresh.authorizer(for: secret))?.allows(permission), "step \(step)")
        }
      }
    }
  }

  @Test func seventeenThousandTokensInUseKeepTheirRules() throws {
    func identity(_ number: Int) throws -> RulesIdentity? { try resolver.authorizer(for: "t\(number)").identity }
    func add(_ number: Int) {
      var node = ACLNodeIdentity()
      node.nodeName = "n\(number)"
      node.datacenter = "dc1"
      token("t\(number)") { $0.nodeIdentities = [node] }
    }
    for number in 0..<17_000 { add(number) }
    let before = try (0..<17_000).map(identity)
    add(17_000)
    #expect(try (0..<100).map(identity) == Array(before.prefix(100)))
  }

  @Test func rightsComeFromPoliciesRolesAndIdentities() {
    policy("p", #"key_prefix "a/" { policy = "write" }"#)
    policy("elsewhere", #"key_prefix "b/" { policy = "write" }"#, datacenters: ["dc2"])
    var role = ACLRole()
    (role.id, role.name) = ("r", "role")
    role.policies = [ACLLink(id: "p")]
    apply(.setRoles(ACLRoleBatchSetRequest([role])))
    token("t") { token in
      token.roles = [ACLLink(id: "r")]
      token.policies = [ACLLink(id: "elsewhere")]
      var service = ACLServiceIdentity()
      service.serviceName = "web"
      token.serviceIdentities = [service]
      var node = ACLNodeIdentity()
      (node.nodeName, node.datacenter) = ("n1", "dc2")
      token.nodeIdentities = [node]
    }
    #expect(allows("t", .keyWrite("a/x")) == true)
    #expect(allows("t", .keyWrite("b/x")) == false)
    #expect(allows("t", .serviceWrite("web-sidecar-proxy")) == true)
    #expect(allows("t", .nodeWrite("n1")) == false)
    #expect(allows("other", .keyRead("a/x")) == nil)
    #expect(allows("", .keyRead("a/x")) == false)
  }

  /// In older releases the name in a rule stood for all names that begin with it.
  @Test func rulesThatTokensOfOlderReleasesHaveOfTheirOwnCount() throws {
    token("t") { $0.ownRules = #"key "a" { policy = "read" }"# }
    #expect(allows("t", .keyRead("a/b")) == true && allows("t", .keyRead("b")) == false)
    // The same from a server that has not converted them.
    var response = ACLTokenResponse()
    var foreign = ACLToken()
    foreign.ownRules = #"key "a" { policy = "deny" }"#
    response.token = foreign
    let authorizer = try #require(TokenRead.reply(response)).authorizer(fallback: .allow, in: "dc1")
    #expect(!authorizer.allows(.keyRead("a/b")) && authorizer.allows(.keyRead("b")))
  }

  @Test func changesOfPoliciesAndTokensCountAtOnce() throws {
    policy("p", #"key "a" { policy = "read" }"#)
    token("t") { $0.policies = [ACLLink(id: "p")] }
    #expect(allows("t", .keyWrite("a")) == false)
    let before = try resolver.authorizer(for: "t").identity
    token("unrelated") { _ in }
    #expect(try resolver.authorizer(for: "t").identity == before)
    policy("p", #"key "a" { policy = "write" }"#)
    #expect(allows("t", .keyWrite("a")) == true)
    #expect(try resolver.authorizer(for: "t").identity != before)
    apply(.deletePolicies(ACLPolicyBatchDeleteRequest(["p"])))
    #expect(allows("t", .keyRead("a")) == false)
    apply(.deleteTokens(ACLTokenBatchDeleteRequest(["accessor-t"])))
    #expect(allows("t", .keyRead("a")) == nil)
  }

  @Test func rulesThatNoTokenUsesAreDropped() throws {
    for name in ["steady", "changing"] {
      policy(name, "")
      token(name) { $0.policies = [ACLLink(id: name)] }
    }
    let steady = try resolver.authorizer(for: "steady").identity
    weak var first: CompiledRules?
    first = (try resolver.authorizer(for: "changing") as? PolicyAuthorizer)?.rules
    func change(_ number: Int) throws {
      policy("changing", #"key "\#(number)" { policy = "read" }"#)
      _ = try resolver.authorizer(for: "changing")
    }
    for number in 1...300 { try change(number) }
    clock.advance(30)
    try change(301)
    #expect(first != nil)
    _ = try resolver.authorizer(for: "steady")
    clock.advance(3600)
    try change(302)
    #expect(first == nil)
    #expect(try resolver.authorizer(for: "steady").identity == steady)
  }

  @Test func aTokenWhoseTimeIsOverIsUnknownBeforeItIsDeleted() {
    policy("p", #"key "a" { policy = "read" }"#)
    token("t") { token in
      token.policies = [ACLLink(id: "p")]
      token.expirationTime = Timestamp(unixSeconds: 1_000_060)
    }
    #expect(allows("t", .keyRead("a")) == true)
    #expect(resolver.lifetime(of: "t") == 60_000_000_000)
    clock.advance(60)
    #expect(allows("t", .keyRead("a")) == nil)
    #expect(store.current.expiredTokens(at: clock.now, limit: 10).map(\.accessorID) == ["accessor-t"])
  }

  @Test func aPolicyThatCannotBeReadGrantsNothing() {
    policy("broken", "key {")
    policy("p", #"key "a" { policy = "read" }"#)
    token("t") { $0.policies = [ACLLink(id: "p"), ACLLink(id: "broken")] }
    #expect(allows("t", .keyRead("a")) == false)
  }

  @Test func theRecoveryTokenLooksAfterItsAgentOnly() throws {
    resolver.setRecoveryToken(Secret("emergency"))
    #expect(allows("emergency", .agentWrite("s1")) == true)
    #expect(allows("emergency", .agentWrite("s2")) == false)
    #expect(allows("emergency", .nodeRead("any")) == true)
    #expect(allows("emergency", .keyRead("a")) == false)
    #expect(try resolver.authorizer(for: "emergency").accessorID == "agent-recovery:s1")
    resolver.setRecoveryToken(Secret(""))
    #expect(allows("emergency", .nodeRead("any")) == nil)
  }

  @Test func aNewLeaderMakesWhatEveryClusterHasAndNothingTwice() throws {
    var settings = AccessControlSettings(nodeName: "s1")
    settings.initialManagement = Secret("root")
    let commands = ACLLeaderTasks.initialCommands(settings, store.current, now: clock.now)
    #expect(commands.count == 4)
    for command in commands { if let inner = command.as(AccessControlCommand.self) { apply(inner) } }
    #expect(allows("root", .aclWrite) == true)
    #expect(allows("", .keyRead("a")) == false)
    #expect(store.current.aclBootstrapIndex > 0)
    #expect(ACLLeaderTasks.initialCommands(settings, store.current, now: clock.now).isEmpty)
  }

  @Test func theManagementPolicyOfAnOlderReleaseKeepsItsTextAndGrantsEverything() throws {
    var older = BuiltinPolicies.management
    older.rules = "acl = \"write\""
    apply(.setPolicies(ACLPolicyBatchSetRequest([older])))
    var settings = AccessControlSettings(nodeName: "s1")
    settings.initialManagement = Secret("root")
    for command in ACLLeaderTasks.initialCommands(settings, store.current, now: clock.now) {
      if let inner = command.as(AccessControlCommand.self) { apply(inner) }
    }
    #expect(store.current.aclPolicy(id: older.id).value?.value.rules == older.rules)
    #expect(allows("root", .meshWrite) == true)
  }

  @Test func secretsDoNotShow() {
    let secret = Secret("5c1f7c2e")
    #expect("\(secret)" == "<secret>")
    #expect(String(reflecting: secret) == "<secret>")
    var text = ""
    dump(secret, to: &text)
    #expect(!text.contains("5c1f"))
    #expect(secret == Secret("5c1f7c2e") && secret != Secret("5c1f7c2f") && secret != Secret("5c1f"))
  }
}
