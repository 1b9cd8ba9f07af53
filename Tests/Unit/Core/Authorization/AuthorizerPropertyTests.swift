import Basics
import Model
import Testing

@testable import ProconsulAuthorization

/// Compiled rules give the same answers as a naive evaluation of all rules.
@Suite struct AuthorizerPropertyTests {
  /// A naive implementation of the documented rule language.
  private struct Naive {
    let rules: [Rule]
    let fallback: CompiledRules.Fallback
    /// The names in rules, by their lower-case form.
    let spellings: [String: Set<String>]

    init(rules: [Rule], fallback: CompiledRules.Fallback) {
      self.rules = rules
      self.fallback = fallback
      spellings = Dictionary(grouping: rules.map(\.name)) { $0.lowercased() }.mapValues { Set($0) }
    }

    func allows(_ permission: Permission) -> Bool {
      let (resource, access, name) = permission.target
      switch permission {
      case .open: return true
      case .keyWritePrefix(let prefix): return allowsAll(.key, under: prefix, access)
      case .nodeReadAll, .serviceReadAll: return allowsAll(resource, under: "", access)
      case .intentionWrite("*"): return allowsAll(resource, under: "", access)
      case .serviceWriteAny, .intentionRead("*"):
        return subjects(of: resource).contains { merged($0)?.grants(access) ?? false }
          || grants(decision(resource, "", exactly: false), access)
      case .aclRead, .aclWrite: return scalar(.acl)?.grants(access) ?? false
      case .meshRead, .meshWrite, .peeringRead, .peeringWrite:
        return grants(scalar(resource) ?? scalar(.operator), access)
      default: return grants(name.map { decision(resource, $0) } ?? scalar(resource), access)
      }
    }

    private func grants(_ level: AccessLevel?, _ access: AccessLevel) -> Bool {
      level?.grants(access) ?? (fallback == .allow)
    }

    private func scalar(_ resource: RuleResource) -> AccessLevel? { merged(rules.filter { $0.resource == resource }) }

    /// Of several rules for the same name, deny wins, otherwise the highest level.
    private func merged(_ rules: [Rule]) -> AccessLevel? { merged(rules.map(\.level)) }

    private func merged(_ levels: [AccessLevel]) -> AccessLevel? {
      [AccessLevel.deny, .write, .list, .read].first { levels.contains($0) }
    }

    private func about(_ resource: RuleResource, _ name: String, isPrefix: Bool) -> [Rule] {
      guard resource == .intention else {
        return rules.filter { $0.resource == resource && $0.isPrefix == isPrefix && $0.name == name }
      }
      // The intention levels of service rules; by default, read access to a service includes its intentions.
      let services = about(.service, name, isPrefix: isPrefix)
      let explicit = services.compactMap { rule in
        rule.intentions.map { level in
          var copy = rule
          copy.level = level
          return copy
        }
      }
      if !explicit.isEmpty { return explicit }
      guard var one = services.first, let level = merged(services) else { return [] }
      one.level = level == .deny ? .deny : .read
      return [one]
    }

    /// The exact rule decides, or else the one with the longest prefix. If names are case-insensitive, a more specific rule in
    /// different case decides if it grants less.
    private func decision(_ resource: RuleResource, _ name: String, exactly: Bool = true) -> AccessLevel? {
      let own = best(name, exactly) { merged(about(resource, $0, isPrefix: $1)) }
      guard exactly, [.intention, .node, .query, .service, .session].contains(resource) else { return own?.level }
      let other = best(name.lowercased(), true) { name, isPrefix in
        merged((spellings[name] ?? []).compactMap { merged(about(resource, $0, isPrefix: isPrefix)) })
      }
      guard let other, other.length > own?.length ?? -1 else { return own?.level }
      let granted = own?.level ?? (fallback == .allow ? .write : .deny)
      let takesAway = [AccessLevel.read, .list, .write].contains { granted.grants($0) && !other.level.grants($0) }
      return takesAway ? other.level : own?.level
    }

    private func best(
      _ name: String, _ exactly: Bool, _ find: (String, _ isPrefix: Bool) -> AccessLevel?
    ) -> (level: AccessLevel, length: Int)? {
      if exactly, let level = find(name, false) { return (level, .max) }
      for length in stride(from: name.utf8.count, through: 0, by: -1) {
        let prefix = String(decoding: name.utf8.prefix(length), as: UTF8.self)
        if let level = find(prefix, true) { return (level, length) }
      }
      return nil
    }

    /// The rules by name.
    private func subjects(of resource: RuleResource) -> [[Rule]] {
      rules.filter { $0.resource == (resource == .intention ? .service : resource) }
        .map { about(resource, $0.name, isPrefix: $0.isPrefix) }
    }

    private func allowsAll(_ resource: RuleResource, under prefix: String, _ access: AccessLevel) -> Bool {
      grants(decision(resource, prefix, exactly: false), access)
        && subjects(of: resource).allSatisfy { rules in
          rules.allSatisfy { !$0.name.hasPrefix(prefix) } || (merged(rules)?.grants(access) ?? true)
        }
    }
  }

  private static func name(_ generator: inout SeededRandom) -> String {
    String((0..<Int.random(in: 0..<5, using: &generator)).map { _ in "abA/".randomElement(using: &generator) ?? "a" })
  }

  private static func rule(_ generator: inout SeededRandom) -> Rule {
    let kinds = RuleResource.named + RuleResource.scalars + [.key, .key, .service, .service]
    var rule = Rule(kinds.randomElement(using: &generator) ?? .key, .read)
    let levels = rule.resource == .key ? AccessLevel.allCases : [.deny, .read, .write]
    rule.level = levels.randomElement(using: &generator) ?? .read
    if RuleResource.scalars.contains(rule.resource) { return rule }
    rule.isPrefix = Bool.random(using: &generator)
    rule.name = name(&generator)
    if rule.resource == .service, Bool.random(using: &generator) {
      rule.intentions = [.deny, .read, .write].randomElement(using: &generator)
    }
    return rule
  }

  private static func request(_ generator: inout SeededRandom) -> Permission {
    let name = name(&generator)
    switch Int.random(in: 0..<20, using: &generator) {
    case 0: return .keyWritePrefix(name)
    case 1: return .nodeReadAll
    case 2: return .serviceReadAll
    case 3: return .serviceWriteAny
    case 4: return Bool.random(using: &generator) ? .intentionRead("*") : .intentionWrite("*")
    default:
      let resource = RuleResource.allCases.randomElement(using: &generator) ?? .key
      let levels: [AccessLevel] = resource == .key ? [.read, .list, .write] : [.read, .write]
      let level = levels.randomElement(using: &generator) ?? .read
      return (try? Permission(resource: resource.rawValue, access: level.rawValue, name: name)) ?? .open
    }
  }

  /// A million requests in all.
  @Test(arguments: [UInt64(7), 2026, 7919, 104_729])
  func randomRulesAndRequests(seed: UInt64) {
    var generator = SeededRandom(seed: seed)
    for _ in 0..<2500 {
      let policies = (0..<Int.random(in: 0..<4, using: &generator)).map { _ in
        (0..<Int.random(in: 0..<8, using: &generator)).map { _ in Self.rule(&generator) }
      }
      let fallback: CompiledRules.Fallback = Bool.random(using: &generator) ? .allow : .deny
      let naive = Naive(rules: policies.flatMap { $0 }, fallback: fallback)
      let compiled = CompiledRules(policies.map { PolicySource(id: "", name: "", rules: $0) }, fallback: fallback)
      for _ in 0..<100 {
        let permission = Self.request(&generator)
        if compiled.allows(permission) != naive.allows(permission) {
          Issue.record("seed \(seed): \(permission) differs for \(policies), \(fallback)")
          return
        }
        // A decision for a prefix applies to every key with it.
        let (prefix, rest) = (Self.name(&generator), Self.name(&generator))
        if let verdict = compiled.allowsReadingKeys(under: prefix), naive.allows(.keyRead(prefix + rest)) != verdict {
          Issue.record("seed \(seed): \(prefix) differs from \(prefix + rest) for \(policies), \(fallback)")
          return
        }
      }
    }
  }
}
