import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Tokens and policies of older releases, whose rules may forbid something.
@Suite struct LegacyAccessControlTests {
  private static func token(_ name: String, rules: String = "", index: UInt64 = 7) -> ACLToken {
    var token = ACLToken()
    (token.accessorID, token.secretID, token.ownRules) = ("accessor-\(name)", Secret("secret-\(name)"), rules)
    (token.createIndex, token.modifyIndex) = (index, 9)
    return token
  }

  private static func legacyACL(_ secret: String, _ type: String, _ rules: String = "") -> [UInt8] {
    var acl = LegacyACL()
    (acl.id, acl.name, acl.type, acl.rules) = (Secret(secret), secret, type, rules)
    return [SnapshotRecord.legacyACL] + acl.messagePack
  }

  /// The rules of all policies that a token names.
  private func rules(of secret: String, in state: StateSnapshot) -> [String]? {
    state.aclToken(secret: Secret(secret)).value?.policies.compactMap { state.aclPolicy(id: $0.id).value?.value.rules }
  }

  // MARK: Rules of their own

  @Test func rulesOfATokenBecomeItsPolicy() throws {
    let token = Self.token("a", rules: #"key "secret/" { policy = "deny" }"#)
    let state = try restored(OldRelease.archive([[SnapshotRecord.aclToken] + token.messagePack])).current
    #expect(rules(of: "secret-a", in: state) == [#"key_prefix "secret/" { policy = "deny" }"#])
    let row = try #require(state.aclTokenRow(secret: Secret("secret-a"))?.value)
    #expect(row.ownRules.isEmpty && row.hash == row.contentHash && row.createIndex == 7)
    #expect(row.policies.map(\.name) == ["legacy-token-accessor-a"])
    // The next archive says it in the words of today.
    let again = try restored(stream(of: state)).current
    #expect(rules(of: "secret-a", in: again) == rules(of: "secret-a", in: state))
  }

  @Test func theLogDoesItLikeAnArchiveAndFollowsChanges() throws {
    let catalog = Catalog()
    func set(_ token: ACLToken) throws {
      var request = ACLTokenBatchSetRequest()
      request.tokens = [token]
      let command = Command.accessControl(.setTokens(request))
      #expect(try catalog.apply(Command(decoding: command.encode())) == .done)
    }
    try set(Self.token("a", rules: #"node "" { policy = "read" }"#))
    #expect(rules(of: "secret-a", in: catalog.state) == [#"node_prefix "" { policy = "read" }"#])
    try set(Self.token("a", rules: #"node "" { policy = "deny" }"#))
    #expect(rules(of: "secret-a", in: catalog.state) == [#"node_prefix "" { policy = "deny" }"#])
    #expect(catalog.state.aclPolicies().value.count == 1)
    // An operator gave it policies, or none, in their place.
    try set(Self.token("a"))
    #expect(rules(of: "secret-a", in: catalog.state) == [])
  }

  @Test func policiesInTheOlderSyntaxAreTranslated() throws {
    var policy = ACLPolicy()
    (policy.id, policy.name, policy.syntax) = ("p", "policy", 1)
    policy.rules = #"service "db" { policy = "deny" }"#
    let state = try restored(OldRelease.archive([[SnapshotRecord.aclPolicy] + policy.messagePack])).current
    let found = try #require(state.aclPolicy(id: "p").value?.value)
    #expect(found.rules == #"service_prefix "db" { policy = "deny" }"# && found.syntax == 0)
  }

  // MARK: Accessors

  @Test func tokensWithoutAccessorsAreKeptApartUntilTheyGetThem() throws {
    let records = (1...2).map { number -> [UInt8] in
      var token = Self.token("\(number)", index: UInt64(number))
      token.accessorID = ""
      return [SnapshotRecord.aclToken] + token.messagePack
    }
    let store = try restored(OldRelease.archive(records))
    #expect(Set(store.current.aclTokens().value.map(\.secretID)) == [Secret("secret-1"), Secret("secret-2")])
    var request = ACLTokenBatchSetRequest()
    (request.tokens, request.cas) = ([Self.token("1")], true)
    store.apply(index: 50, .accessControl(.setTokens(request)))
    let found = try #require(store.current.aclToken(secret: Secret("secret-1")).value)
    #expect(found.accessorID == "accessor-1" && found.createIndex == 1 && found.modifyIndex == 50)
    #expect(store.current.aclTokens().value.count == 2)
  }

  // MARK: Before 1.4

  @Test func tokensFromBeforeThereWerePoliciesKeepTheirLimits() throws {
    let records = [
      Self.legacyACL("client", "client", #"service "db" { policy = "deny" }"#), Self.legacyACL("boss", "management"),
      Self.legacyACL("anonymous", "client", #"key "" { policy = "read" }"#),
    ]
    let state = try restored(OldRelease.archive(records)).current
    #expect(rules(of: "client", in: state) == [#"service_prefix "db" { policy = "deny" }"#])
    #expect(rules(of: "anonymous", in: state) == [#"key_prefix "" { policy = "read" }"#])
    #expect(state.aclToken(accessor: ACLToken.anonymousAccessor).value?.secretID == ACLToken.anonymousSecret)
    // Leaders make this policy where it is missing.
    let boss = try #require(state.aclTokenRow(secret: Secret("boss"))?.value)
    #expect(boss.policies.map(\.id) == [ACLPolicy.managementID])
  }

  @Test func anACLThatIsNotUnderstoodRefusesTheArchive() {
    #expect(throws: SnapshotError.self) { try restored(OldRelease.archive([Self.legacyACL("", "client")])) }
  }

  @Test func nobodyMakesTheFirstTokenASecondTime() throws {
    let store = try restored(OldRelease.archive([[SnapshotRecord.legacyBootstrap, 0xC0]]))
    var request = ACLTokenBootstrapRequest()
    request.token = Self.token("a")
    let result = store.apply(index: 50, .accessControl(.bootstrap(request)))
    #expect(result == .failed(.permissionDenied("ACL bootstrap no longer allowed (reset index: 40)")))
    #expect(store.current.aclTokens().value.isEmpty)
  }

  /// Consul 1.8.7 logs these, and gives the token its accessor in a command of its own a moment later.
  @Test func changesByTheLegacyAPIAreApplied() throws {
    let catalog = Catalog()
    func apply(_ op: String, _ rules: String = "") throws -> CommandResult {
      var request = LegacyACLRequest()
      (request.op, request.acl.id, request.acl.name) = (op, Secret("secret-a"), "a")
      (request.acl.type, request.acl.rules) = ("client", rules)
      return try catalog.apply(Command(decoding: [4] + request.messagePack))
    }
    #expect(try apply("set", #"key "a" { policy = "read" }"#) == .done)
    #expect(rules(of: "secret-a", in: catalog.state) == [#"key_prefix "a" { policy = "read" }"#])
    var named = try #require(catalog.state.aclTokenRow(secret: Secret("secret-a"))?.value)
    named.accessorID = "accessor-a"
    var request = ACLTokenBatchSetRequest()
    (request.tokens, request.cas) = ([named], true)
    #expect(catalog.apply(.accessControl(.setTokens(request))) == .done)
    #expect(try apply("set", #"key "a" { policy = "deny" }"#) == .done)
    #expect(rules(of: "secret-a", in: catalog.state) == [#"key_prefix "a" { policy = "deny" }"#])
    #expect(catalog.state.aclTokens().value.map(\.accessorID) == ["accessor-a"])
    #expect(try apply("delete") == .done)
    #expect(catalog.state.aclTokens().value.isEmpty)
    #expect(try apply("bootstrap-later") == .failed("unknown ACL operation 'bootstrap-later'"))
  }
}
