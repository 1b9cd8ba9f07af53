import Basics
import Model
import Testing

@testable import ProconsulAuthorization

@Suite struct GlobTests {
  private func rules(_ text: String, _ fallback: CompiledRules.Fallback = .deny) throws -> CompiledRules {
    CompiledRules([try PolicySource(text: text, readsBlocks: true)], fallback: fallback)
  }

  @Test(arguments: [
    ("team/*/secrets", "team/a/secrets", true), ("team/*/secrets", "team//secrets", true),
    ("team/*/secrets", "team/a/b/secrets", false),
    ("team/*/secrets", "team/a/secrets/key", false), ("team/*/secrets/**", "team/a/secrets/b/c", true),
    ("team/*/secrets/**", "team/a/secrets", false), ("*-proxy", "web-proxy", true), ("a*a", "a", false),
    ("**", "", true),
  ])
  func aStarStaysBetweenSlashesAndTwoEndAGlob(glob: String, key: String, matches: Bool) throws {
    #expect(try rules(#"key_glob "\#(glob)" { policy = "read" }"#).allows(.keyRead(key)) == matches)
  }

  @Test(arguments: ["a/**/b", "*a*", "a*b**", "***"])
  func anAmbiguousGlobIsRefused(glob: String) {
    #expect(throws: RuleError.self) { try PolicyRules(#"key_glob "\#(glob)" { policy = "read" }"#) }
  }

  @Test func aGlobThatReachesFurtherBeatsALongerPrefixAndIsNamedAsTheReason() throws {
    let rules = try rules(
      """
      key_prefix "team/platform-engineering/" { policy = "write" }
      key_glob "team/*/secrets/**" { policy = "deny" }
      key "team/platform-engineering/secrets/own" { policy = "read" }
      """)
    #expect(rules.allows(.keyWrite("team/platform-engineering/port")))
    #expect(rules.allows(.keyRead("team/platform-engineering/secrets/own")))
    #expect(!rules.allows(.keyWritePrefix("team/platform-engineering/")))
    #expect(rules.allows(.keyWritePrefix("team/platform-engineering/app/")))
    guard case .rule(let origin) = rules.reason(for: .keyRead("team/platform-engineering/secrets/db")) else {
      throw CancellationError()
    }
    #expect(origin.rule.text == #"key_glob "team/*/secrets/**" { policy = "deny" }"#)
  }

  @Test func aGlobInAPolicyOfAnEarlierReleaseStillGrantsNothing() throws {
    var policy = ACLPolicy()
    policy.rules = #"key_glob "a/**/b" { policy = "write" }"#
    #expect(try PolicySource(policy).rules.isEmpty)
  }

  @Test func theRulesForOneNamespaceComeBeforeGlobsForAll() throws {
    let rules = try rules(
      """
      namespace_prefix "" { key_glob "*/secret" { policy = "write" } }
      namespace "one" { key_prefix "" { policy = "read" } }
      namespace "two" { key_glob "*" { policy = "deny" } }
      namespace_prefix "t" { key "a" { policy = "write" } }
      """)
    #expect(!rules.in(Scope(namespace: "one", partition: "default")).allows(.keyWrite("a/secret")))
    #expect(rules.in(Scope(namespace: "two", partition: "default")).allows(.keyWrite("a/secret")))
    #expect(!rules.in(Scope(namespace: "two", partition: "default")).allows(.keyRead("a")))
    #expect(rules.in(Scope(namespace: "three", partition: "default")).allows(.keyWrite("a")))
  }

  /// The documented order, by trying every way in which each rule could match.
  private static func level(of name: String, by rules: [Rule]) -> AccessLevel? {
    func reach(_ glob: Substring, _ rest: Substring) -> Int? {
      let done = name.count - rest.count
      if glob == "**" || (glob == "*" && !rest.contains("/")) { return done }
      guard let first = glob.first else { return rest.isEmpty ? done : nil }
      if first != "*" { return rest.first == first ? reach(glob.dropFirst(), rest.dropFirst()) : nil }
      return (0...rest.prefix { $0 != "/" }.count).compactMap { reach(glob.dropFirst(), rest.dropFirst($0)) }.max()
    }
    let ranked = rules.compactMap { rule -> (rank: [Int], level: AccessLevel)? in
      if rule.isGlob {
        return reach(rule.name[...], name[...]).map { ([$0, rule.name.count { $0 != "*" }], rule.level) }
      }
      if rule.isPrefix { return name.hasPrefix(rule.name) ? ([rule.name.count, rule.name.count], rule.level) : nil }
      return rule.name == name ? ([.max], rule.level) : nil
    }
    let best = ranked.map(\.rank).max { $0.lexicographicallyPrecedes($1) }
    return [.deny, .write, .list, .read].first { level in ranked.contains { $0.rank == best && $0.level == level } }
  }

  @Test(arguments: [UInt64(1), 2])
  func randomPoliciesDecideLikeTheModel(seed: UInt64) throws {
    var random = RandomPolicies(random: SeededRandom(seed: seed))
    var verdicts = 0
    for _ in 0..<600 {
      let rules = random.rules(about: [.key])
      let fallback = random.pick([CompiledRules.Fallback.allow, .deny])
      let compiled = CompiledRules(try PolicySource.all(rules), fallback: fallback)
      for _ in 0..<40 {
        let prefix = random.name(upTo: 3)
        let key = prefix + random.name(upTo: 3)
        func allows(_ level: AccessLevel) -> Bool {
          Self.level(of: key, by: rules)?.grants(level) ?? (fallback == .allow)
        }
        let what: Comment = "\(prefix), \(key) by \(rules.map(\.text)), \(fallback)"
        try #require(compiled.allows(.keyRead(key)) == allows(.read), what)
        try #require(compiled.allows(.keyList(key)) == allows(.list), what)
        try #require(compiled.allows(.keyWrite(key)) == allows(.write), what)
        // What holds for a prefix holds for each key under it.
        try #require(!compiled.allows(.keyWritePrefix(prefix)) || allows(.write), what)
        guard let verdict = compiled.allowsReadingKeys(under: prefix) else { continue }
        try #require(verdict == allows(.read), what)
        verdicts += 1
      }
    }
    #expect(verdicts > 12_000)
  }

  @Test func capitalsNeverGetPastRandomRules() throws {
    var random = RandomPolicies(random: SeededRandom(seed: 3))
    for _ in 0..<1000 {
      let rules = random.rules(about: [.service])
      let compiled = CompiledRules(try PolicySource.all(rules), fallback: random.pick([.allow, .deny]))
      for _ in 0..<20 {
        let name = random.name()
        let disguised = name.map { random.pick([String($0), $0.uppercased()]) }.joined()
        for permission in [Permission.serviceRead, Permission.serviceWrite] {
          try #require(
            !compiled.allows(permission(disguised)) || compiled.allows(permission(name)),
            "\(disguised) by \(rules.map(\.text))")
        }
      }
    }
  }
}
