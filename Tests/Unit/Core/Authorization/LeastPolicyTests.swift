import Basics
import Model
import Testing

@testable import ProconsulAuthorization

@Suite struct LeastPolicyTests {
  /// A token that is being recorded.
  private struct Recorded {
    let journal = UsageJournal()
    let policies: [PolicySource]
    let authorizer: PolicyAuthorizer

    init(_ policies: [PolicySource], fallback: CompiledRules.Fallback = .deny) {
      var token = ACLToken()
      token.recording = ACLTokenRecording()
      self.policies = policies
      authorizer = PolicyAuthorizer(
        accessorID: "", rules: CompiledRules(policies, fallback: fallback), recorder: journal.recorder(for: token))
    }

    func leastPolicy(keyDepth: Int? = nil, toAllNodes: Bool = false) -> LeastPolicy {
      let uses = journal.take().permissions.values.flatMap(\.self).widened(
        keyDepth: keyDepth, toAllNodes: toAllNodes, within: authorizer)
      return LeastPolicy(for: uses, of: authorizer, policies)
    }
  }

  private func compiled(_ text: some StringProtocol, fallback: CompiledRules.Fallback = .deny) throws -> CompiledRules {
    CompiledRules([try PolicySource(text: String(text), readsBlocks: true)], fallback: fallback)
  }

  @Test(arguments: [UInt64(1), 2])
  func forRandomPoliciesItGrantsWhatWasUsedNothingNewAndNeedsEachRule(seed: UInt64) throws {
    var random = RandomPolicies(random: SeededRandom(seed: seed))
    for _ in 0..<400 {
      let rules = random.rules(about: [.key, .key, .service, .service, .node, .session, .operator, .mesh, .acl])
      let token = Recorded(try PolicySource.all(rules), fallback: random.pick([.allow, .deny]))
      let used = (0..<12).map { _ in random.permission() }.filter(token.authorizer.allows)
      let text = token.leastPolicy().rules
      let least = try compiled(text)
      let what: Comment = "\(text) for \(used) of \(rules.map(\.text)), \(token.authorizer.rules.fallback)"
      // "Any name" can be granted by a rule that a stronger one hides.
      let named = used.filter { ![.serviceWriteAny, .intentionRead("*")].contains($0) }
      try #require(named.allSatisfy(least.allows), what)
      let applied = try compiled(text, fallback: token.authorizer.rules.fallback)
      for permission in (0..<60).map({ _ in random.permission() }) {
        try #require(!applied.allows(permission) || token.authorizer.wouldAllow(permission), "\(permission): \(what)")
      }
      let lines = text.split(separator: "\n")
      for line in lines where !line.hasSuffix(#"= "deny""#) && !line.hasSuffix(#"policy = "deny" }"#) {
        // Without a rule, these two would follow the operator's.
        let denial = ["mesh", "peering"].filter(line.hasPrefix).map { Substring(#"\#($0) = "deny""#) }
        let others = try compiled((lines.filter { $0 != line } + denial).joined(separator: "\n"))
        try #require(!used.allSatisfy(others.allows), "\(line) is not needed in \(what)")
      }
    }
  }

  @Test func theDifferenceNamesUnusedAndWideRulesAndWhatOnlyTheDefaultAllows() throws {
    let rules = """
      key_prefix "app/" { policy = "write" }
      service "web" { policy = "write" }
      key_prefix "secret/" { policy = "read" }
      operator = "read"
      keyring = "deny"
      """
    let token = Recorded([try PolicySource(text: rules)], fallback: .allow)
    for permission in [Permission.keyRead("app/port"), .serviceWrite("web"), .intentionRead("web"), .nodeRead("n1")] {
      #expect(token.authorizer.allows(permission))
    }
    #expect(token.authorizer.wouldAllow(.operatorRead))
    let policy = token.leastPolicy()
    #expect(policy.removed.map { "\($0.line) \($0.isUsed)" } == ["1 true", "3 false", "4 false"])
    #expect(
      policy.added.map { "\($0.rule) \($0.isByDefault)" } == [
        #"key "app/port" { policy = "read" } false"#, #"node "n1" { policy = "read" } true"#,
        #"key_prefix "secret/" { policy = "deny" } false"#, #"operator = "deny" false"#,
      ])
  }

  @Test func namesAreWidenedOnlyAsFarAsTheTokenMayGo() throws {
    let rules = """
      key_prefix "" { policy = "write" }
      key "b/c/secret" { policy = "deny" }
      node_prefix "" { policy = "read" }
      """
    let token = Recorded([try PolicySource(text: rules)])
    for permission in [
      Permission.keyWrite("a/b/c/d"), .keyRead("a/b/e"), .keyRead("b/c/d"), .keyRead("top"), .nodeRead("n1"),
    ] { #expect(token.authorizer.allows(permission)) }
    #expect(
      token.leastPolicy(keyDepth: 2, toAllNodes: true).rules == """
        key_prefix "a/b/" { policy = "write" }
        key "b/c/d" { policy = "read" }
        key "top" { policy = "read" }
        node_prefix "" { policy = "read" }

        """)
  }

  @Test func aManagementTokenIsRecordedInEachNamespaceAndPartition() throws {
    let token = Recorded([try PolicySource(BuiltinPolicies.management)])
    let scopes = [
      Scope.default, Scope(namespace: "shop", partition: "default"), Scope(namespace: "shop", partition: "east"),
      Scope(partition: "east"),
    ]
    let permissions = [Permission.keyRead("a"), .nodeRead("n1"), .serviceWriteAny, .operatorRead]
    #expect(!token.authorizer.isUnlimited)
    for scope in scopes { #expect(permissions.allSatisfy(token.authorizer.in(scope).allows)) }
    let least = try compiled(token.leastPolicy().rules)
    for scope in scopes { #expect(permissions.allSatisfy(least.in(scope).allows), "\(scope)") }
    #expect(!least.in(Scope(namespace: "bank", partition: "default")).allows(.keyRead("a")))
  }

  @Test(arguments: ["a\"b\\", "${unclosed", "line\nbreak", "größe", "e\u{301}", String(wire: [0x61, 0xFF])])
  func anyKeyCanBeWrittenAsARule(key: String) throws {
    let token = Recorded([], fallback: .allow)
    #expect(token.authorizer.allows(.keyRead(key)))
    #expect(try compiled(token.leastPolicy().rules).allows(.keyRead(key)))
  }

  @Test func refusalsStayInTheirNamespaces() throws {
    let rules = """
      namespace_prefix "" { key_glob "team/*/secret" { policy = "deny" } }
      partition "east" { namespace "shop" { service "db" { policy = "read" } } }
      """
    let token = Recorded([try PolicySource(text: rules, readsBlocks: true)], fallback: .allow)
    let shop = Scope(namespace: "shop", partition: "default")
    #expect(token.authorizer.in(shop).allows(.keyWrite("team/a/port")))
    let least = try compiled(token.leastPolicy().rules, fallback: .allow)
    #expect(least.in(shop).allows(.keyWrite("team/a/port")))
    #expect(!least.in(shop).allows(.keyRead("team/a/secret")) && !least.allows(.keyRead("team/a/secret")))
    #expect(!least.in(Scope(namespace: "shop", partition: "east")).allows(.serviceWrite("db")))
  }

  @Test func aReportedUseThatTheTokenLacksIsLeftOut() throws {
    let token = Recorded([])
    let forged = [
      PermissionUse(.acl, .write, .exact, "", in: .default), PermissionUse(.key, .list, .prefix, "", in: .default),
    ]
    #expect(LeastPolicy(for: forged, of: token.authorizer, []).rules.isEmpty)
  }
}
