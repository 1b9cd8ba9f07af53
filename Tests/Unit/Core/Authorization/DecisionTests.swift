import Model
import Testing

@testable import ProconsulAuthorization

@Suite struct DecisionTests {
  private func compiled(_ texts: String..., fallback: CompiledRules.Fallback = .deny) throws -> CompiledRules {
    CompiledRules(
      try texts.enumerated().map {
        PolicySource(id: "\($0.offset)", name: "p\($0.offset)", rules: try PolicyRules($0.element).rules)
      },
      fallback: fallback)
  }

  @Test(arguments: [
    ("key \"a\" { policy = \"write\" }", Permission.keyWrite("a"), true),
    ("key \"a\" { policy = \"write\" }", .keyWrite("ab"), false),
    ("key_prefix \"a\" { policy = \"write\" } key \"ab\" { policy = \"read\" }", .keyWrite("ab"), false),
    ("key_prefix \"a\" { policy = \"write\" } key \"ab\" { policy = \"read\" }", .keyWrite("abc"), true),
    ("key_prefix \"\" { policy = \"read\" } key_prefix \"s\" { policy = \"deny\" }", .keyRead("secret"), false),
    ("key_prefix \"a/\" { policy = \"read\" }", .keyList("a/"), false),
    ("key_prefix \"a/\" { policy = \"list\" }", .keyList("a/"), true),
    ("key_prefix \"a/\" { policy = \"write\" } key \"a/x\" { policy = \"read\" }", .keyWritePrefix("a/"), false),
    ("key_prefix \"a/\" { policy = \"write\" } key \"a/x\" { policy = \"read\" }", .keyWritePrefix("a/t"), true),
    ("key \"a/x\" { policy = \"write\" }", .keyWritePrefix("a/"), false),
    ("service \"web\" { policy = \"write\" }", .intentionRead("web"), true),
    ("service \"web\" { policy = \"write\" }", .intentionWrite("web"), false),
    ("service \"web\" { policy = \"read\" intentions = \"write\" }", .intentionWrite("web"), true),
    ("service \"web\" { policy = \"read\" intentions = \"write\" }", .intentionWrite("*"), false),
    ("service_prefix \"\" { policy = \"read\" intentions = \"write\" }", .intentionWrite("*"), true),
    ("operator = \"read\"", .meshRead, true),
    ("operator = \"write\" mesh = \"deny\"", .meshRead, false),
    ("operator = \"write\"", .peeringWrite, true),
    ("node_prefix \"\" { policy = \"read\" }", .nodeReadAll, true),
    ("node_prefix \"\" { policy = \"read\" } node \"x\" { policy = \"deny\" }", .nodeReadAll, false),
    ("service \"a\" { policy = \"write\" }", .serviceWriteAny, true),
    ("service \"\" { policy = \"read\" }", .serviceRead("web"), false),
  ])
  func oneRuleDecides(text: String, permission: Permission, expected: Bool) throws {
    #expect(try compiled(text).allows(permission) == expected)
  }

  @Test(
    "a rule about a name holds for all its spellings, and grants nothing to those that it does not have",
    arguments: [
      (
        "service_prefix \"\" { policy = \"write\" } service \"pay\" { policy = \"deny\" }",
        Permission.serviceRead("PAY"), false
      ),
      ("service_prefix \"\" { policy = \"write\" } service \"PAY\" { policy = \"read\" }", .serviceWrite("pay"), false),
      ("service_prefix \"\" { policy = \"write\" } service \"PAY\" { policy = \"read\" }", .serviceRead("Pay"), true),
      ("node_prefix \"\" { policy = \"write\" } node_prefix \"db-\" { policy = \"deny\" }", .nodeWrite("DB-2"), false),
      ("session_prefix \"\" { policy = \"write\" } session \"db\" { policy = \"deny\" }", .sessionWrite("DB"), false),
      ("query_prefix \"\" { policy = \"write\" } query \"geo\" { policy = \"read\" }", .queryWrite("Geo"), false),
      (
        "service_prefix \"\" { policy = \"read\" intentions = \"write\" } service \"pay\" { policy = \"deny\" }",
        .intentionWrite("PAY"), false
      ),
      ("service \"web\" { policy = \"write\" }", .serviceWrite("WEB"), false),
      ("service \"Web\" { policy = \"write\" }", .serviceWrite("Web"), true),
      ("service \"Web\" { policy = \"write\" } service \"web\" { policy = \"deny\" }", .serviceWrite("Web"), true),
      (
        "service_prefix \"web\" { policy = \"deny\" } service \"Web-1\" { policy = \"write\" }", .serviceWrite("Web-1"),
        true
      ),
      ("key_prefix \"\" { policy = \"write\" } key \"pay\" { policy = \"deny\" }", .keyWrite("PAY"), true),
      ("event_prefix \"\" { policy = \"write\" } event \"pay\" { policy = \"deny\" }", .eventWrite("PAY"), true),
    ])
  func rulesCannotBeCircumventedByCase(text: String, permission: Permission, expected: Bool) throws {
    #expect(try compiled(text).allows(permission) == expected)
  }

  @Test func namesAreComparedAsBytes() throws {
    let rules = try compiled(
      "key_prefix \"\" { policy = \"read\" } key \"caf\u{e9}\" { policy = \"deny\" } key \"cafe\u{301}\" { policy = \"write\" }"
    )
    #expect(!rules.allows(.keyRead("caf\u{e9}")) && rules.allows(.keyWrite("cafe\u{301}")))
  }

  @Test func rulesCannotBeCircumventedByCaseWithDefaultAllow() throws {
    let rules = try compiled("service \"pay\" { policy = \"deny\" }", fallback: .allow)
    #expect(!rules.allows(.serviceRead("PAY")) && rules.allows(.serviceWrite("PAYROLL")))
    guard case .rule(let origin) = rules.reason(for: .serviceRead("PAY")) else { return #expect(Bool(false)) }
    #expect(origin.rule.name == "pay")
  }

  @Test(
    arguments: [
      ("", nil), ("a", nil), ("a/", true), ("a/b", true), ("b/", nil), ("b/secret/", false), ("b/secret/x", false),
      ("b/open", true), ("c/", nil), ("c/one", nil), ("c/one/", false),
    ] as [(String, Bool?)])
  func readAccessToAWholeFolderIsDecidedAtOnce(prefix: String, expected: Bool?) throws {
    let rules = try compiled(
      """
      key_prefix "a/" { policy = "read" } key "a/x" { policy = "write" }
      key_prefix "b/" { policy = "read" } key_prefix "b/secret/" { policy = "deny" }
      key "c/one" { policy = "read" }
      """)
    #expect(rules.allowsReadingKeys(under: prefix) == expected)
  }

  /// "é" has two bytes, and Latin-1 clients write keys with only the first one.
  @Test func namesAreComparedByTheirBytes() throws {
    let rules = try compiled("key_prefix \"\" { policy = \"write\" } key \"caf\u{E9}/secret\" { policy = \"deny\" }")
    let start = String(wire: Array("caf".utf8) + [0xC3])
    #expect(!rules.allows(.keyWritePrefix(start)))
    #expect(rules.allows(.keyWritePrefix(String(wire: Array("caf".utf8) + [0xE9]))))
    #expect(rules.allows(.keyWrite(start)))
    // The same letter, written as "e" with a combining accent, is another key.
    #expect(rules.allows(.keyRead("cafe\u{301}/secret")) && !rules.allows(.keyRead("caf\u{E9}/secret")))
  }

  @Test func mergedPoliciesPreferDenyThenTheHighestLevel() throws {
    let read = "key \"k\" { policy = \"read\" } service \"s\" { policy = \"read\" intentions = \"write\" }"
    let write = "key \"k\" { policy = \"write\" } service \"s\" { policy = \"write\" intentions = \"read\" }"
    let deny = "key \"k\" { policy = \"deny\" } service \"s\" { policy = \"write\" intentions = \"deny\" }"
    #expect(try compiled(read, write).allows(.keyWrite("k")))
    #expect(try compiled(write, read).allows(.intentionWrite("s")))
    #expect(try !compiled(write, read, deny).allows(.keyRead("k")))
    #expect(try compiled(write, read, deny).allows(.serviceWrite("s")))
    #expect(try !compiled(deny, write, read).allows(.intentionRead("s")))
  }

  @Test func defaultAllowGrantsEverythingButACLWrites() throws {
    let rules = try compiled("service \"web\" { policy = \"read\" }", fallback: .allow)
    #expect(rules.allows(.keyWrite("k")))
    #expect(rules.allows(.operatorWrite))
    #expect(!rules.allows(.serviceWrite("web")))
    #expect(!rules.allows(.aclRead))
    #expect(!rules.allows(.aclWrite))
  }

  @Test func theBuiltinPoliciesGrantWriteAndReadAccess() throws {
    #expect(try compiled(BuiltinPolicies.management.rules).isUnlimited)
    let readOnly = try compiled(BuiltinPolicies.readOnly.rules)
    #expect(!readOnly.isUnlimited)
    #expect(readOnly.allows(.keyRead("x")) && !readOnly.allows(.keyWrite("x")) && readOnly.allows(.aclRead))
    #expect(Base64.encode(BuiltinPolicies.management.hash.bytes) == "+TzVGrd3uSVx3Bl8FV5O0BsKc1idAee6ZpEw9WDfaW8=")
    #expect(Base64.encode(BuiltinPolicies.readOnly.hash.bytes) == "4jtyawyzzig+Ys5HfPI91O3UHLHiXtPlNG7aHEmlesk=")
  }

  @Test func denialsAreExplainedByTheirRule() throws {
    let rules = try compiled("key_prefix \"a\" { policy = \"read\" }", "key_prefix \"b\" { policy = \"write\" }")
    guard case .rule(let origin) = rules.reason(for: .keyWrite("abc")) else { return #expect(Bool(false)) }
    #expect(origin.policyName == "p0" && origin.rule.name == "a")
    #expect(rules.reason(for: .keyWrite("c")) == .fallback)
  }

  @Test func templatesProduceConsulsPolicies() {
    var identity = ACLServiceIdentity()
    identity.serviceName = "web"
    #expect(Base64.encode(identity.policy.hash.bytes) == "b04MnvCVtBXZAmGe4uDpGLABJoGo2nNhEJkqaN5E5x4=")
    #expect(identity.policy.id.hasSuffix("6c62272e07bb014262b821756295c58d"))
    var node = ACLNodeIdentity()
    (node.nodeName, node.datacenter) = ("n1", "dc1")
    #expect(Base64.encode(node.policy.hash.bytes) == "aImGoCLJNqSbyVrkVFhZP7NHwTv8ckXQQ46amx8yr+c=")
    for template in PolicyTemplate.all {
      #expect(throws: Never.self) { try PolicyRules(template.render(ACLTemplatedPolicyVariables(name: "x"))) }
    }
  }

  @Test func templatesHaveConsulsHashes() {
    let expected = [
      "builtin/node": "OruaWDZWDgT5f3Qem9WVB49jcpEBYTvenFMgJuAvM5k=",
      "builtin/dns": "YzR/kerQ/MQWGbW9xTNMzu/ItVABPjOxOWtMHDP5pK4=",
      "builtin/nomad-server": "N7Es0D9kUwDdhtZrOaKKPQl86ZoPRMKiVJSBQ9P/K44=",
      "builtin/nomad-client": "WomV4ZLAqDuntKwASl2mxeUV4Ciu0tts5EBe5dBDq8I=",
    ]
    for (name, hash) in expected {
      let policy = PolicyTemplate.named(name)?.policy(ACLTemplatedPolicyVariables(name: "n1"), datacenters: [])
      #expect(policy.map { Base64.encode($0.hash.bytes) } == hash)
    }
  }
}
