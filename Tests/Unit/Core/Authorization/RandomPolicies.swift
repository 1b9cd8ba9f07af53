import Basics
import Model

@testable import ProconsulAuthorization

/// Random rules and requests over a few short names, so that they often meet.
struct RandomPolicies {
  var random: SeededRandom
  /// The letters of names.
  var letters = Array("ab/")

  mutating func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }

  mutating func name(upTo length: Int = 5) -> String {
    String((0..<pick(Array(0...length))).map { _ in pick(letters) })
  }

  private mutating func glob() -> String {
    let parts = (0..<pick([1, 2, 3])).map { _ in pick(["*", "*", "a", "b", "a*", "*b", "a*b", ""]) }
    return parts.joined(separator: "/") + pick(["", "", "/**", "/a**"])
  }

  /// - Parameter resources: the named ones that it is about.
  mutating func rule(about resources: [RuleResource]) -> Rule {
    let resource = pick(resources)
    var rule = Rule(resource, pick(resource == .key ? AccessLevel.allCases : [.deny, .read, .write]))
    if RuleResource.scalars.contains(resource) { return rule }
    let form = pick([0, 1, 2])
    rule.isPrefix = form == 1
    rule.isGlob = form == 2
    rule.name = rule.isGlob ? glob() : name(upTo: 3)
    if resource == .service { rule.intentions = pick([nil, nil, .deny, .read, .write]) }
    return rule
  }

  mutating func rules(about resources: [RuleResource]) -> [Rule] {
    (0..<pick(Array(0..<8))).map { _ in rule(about: resources) }
  }

  mutating func permission() -> Permission {
    let name = name()
    return pick([
      .keyRead(name), .keyList(name), .keyWrite(name), .keyWritePrefix(name), .nodeRead(name), .nodeWrite(name),
      .nodeReadAll,
      .serviceRead(name), .serviceWrite(name), .serviceReadAll, .serviceWriteAny, .intentionRead(name),
      .intentionWrite(name),
      .intentionRead("*"), .intentionWrite("*"), .sessionWrite(name), .operatorRead, .operatorWrite, .meshRead,
      .meshWrite,
      .peeringRead, .aclRead, .aclWrite,
    ])
  }
}

extension PolicySource {
  /// By way of the text, so that writing and parsing rules are tested too.
  init(text: String, name: String = "policy", readsBlocks: Bool = false) throws {
    let parsed = try PolicyRules(text, readsBlocks: readsBlocks)
    self.init(id: name, name: name, rules: parsed.rules)
    blocks = parsed.blocks
  }

  /// One policy for each rule, since a policy has an unnamed resource only once.
  static func all(_ rules: [Rule]) throws -> [PolicySource] {
    try rules.enumerated().map { try PolicySource(text: $1.text, name: "policy-\($0)") }
  }
}
