import ProconsulSystem
import Model
import ProconsulHCL

/// The least-privilege policy for a token's recorded uses, and how it differs from the token's current rules. It never
/// grants more than the current rules.
package struct LeastPolicy: Record {
  /// A rule that is only in the token's current policies, or only in the least-privilege policy.
  package struct Difference: Record {
    package var rule = ""
    /// The name of the rule's policy; "" for a rule of the least-privilege policy.
    package var policy = ""
    package var line = 0
    /// For a current rule: whether it decided any recorded use. If so, the rule is needed but too wide.
    package var isUsed = false
    /// For a rule of the least-privilege policy: whether the token has this permission only because the default policy
    /// is allow.
    package var isByDefault = false

    package init() {}

    package static let schema = Schema<Difference>("RuleDifference") {
      $0.field("Rule", \.rule)
      $0.field("Policy", \.policy, .omitEmpty)
      $0.field("Line", \.line, .omitEmpty)
      $0.field("Used", \.isUsed, .omitEmpty)
      $0.field("ByDefault", \.isByDefault, .omitEmpty)
    }
  }

  /// The rules in HCL, for a policy in the token's namespace.
  package var rules = ""
  package var removed: [Difference] = []
  package var added: [Difference] = []

  package init() {}

  /// - Parameters:
  ///   - uses: the recorded uses. Those that `authorizer` does not grant are ignored, since the token's holder could
  ///     have forged them.
  ///   - policies: the policies that `authorizer` was compiled from.
  package init(
    for uses: [PermissionUse], of authorizer: PolicyAuthorizer, _ policies: [PolicySource], hasTenancy: Bool = false
  ) {
    let uses = Self.named(uses.filter { $0.isGranted(by: authorizer) }, authorizer).minimal()
    checkInvariant(uses.allSatisfy { $0.extent != .any }, "every use has a name that a rule can state")
    var kept: Set<Origin> = []
    var used: Set<Origin> = []
    var grants: [Rule] = []
    for (scope, uses) in Dictionary(grouping: uses, by: \.scope).sorted(by: { $0.key < $1.key }) {
      for (rule, uses) in Self.rules(for: uses, within: authorizer.rules(in: scope)) {
        var difference = Difference()
        let placed = rule.placed(in: scope, from: authorizer.ownScope)
        // Such a use was granted by the namespace's defaults or by the default policy, which both remain.
        guard placed.canBeStored(in: authorizer.ownScope) else { continue }
        grants.append(placed)
        difference.rule = placed.textInBlocks
        rules += difference.rule + "\n"
        var isNew = true
        for use in uses {
          guard case .rule(let origin) = use.reason(in: authorizer) else {
            difference.isByDefault = true
            continue
          }
          used.insert(Origin(origin.policyID, origin.rule))
          guard origin.rule.text == rule.text else { continue }
          kept.insert(Origin(origin.policyID, origin.rule))
          isNew = false
        }
        if isNew { added.append(difference) }
      }
    }
    if authorizer.rules.fallback == .allow || policies.contains(where: \.isNamespaceDefault) {
      kept.formUnion(keep(KeptRefusals(own: authorizer.ownScope, hasTenancy: hasTenancy, grants: grants), of: policies))
    }
    for policy in policies where !policy.isNamespaceDefault {
      for rule in policy.rules where !kept.contains(Origin(policy.id, rule)) {
        var difference = Difference()
        difference.rule = rule.text
        difference.policy = policy.name
        difference.line = rule.position.line
        difference.isUsed = used.contains(Origin(policy.id, rule))
        removed.append(difference)
      }
    }
  }

  /// - Returns: the rules that stay as they are.
  private mutating func keep(_ refusals: KeptRefusals, of policies: [PolicySource]) -> [Origin] {
    var unchanged: [Origin] = []
    var written: Set<[UInt8]> = []
    for policy in policies where !policy.isNamespaceDefault {
      for rule in policy.rules {
        guard let denial = refusals.denial(for: rule, of: policy) else { continue }
        if denial.text == rule.text { unchanged.append(Origin(policy.id, rule)) }
        var difference = Difference()
        difference.rule = denial.textInBlocks
        guard written.insert(Array(difference.rule.utf8)).inserted else { continue }
        rules += difference.rule + "\n"
        if denial.text != rule.text { added.append(difference) }
      }
    }
    return unchanged
  }

  private struct Origin: Hashable {
    let policy: String
    let line, column: Int

    init(_ policy: String, _ rule: Rule) {
      self.policy = policy
      line = rule.position.line
      column = rule.position.column
    }
  }

  /// Replaces each use that any name would satisfy with a use of one specific name, unless another use already covers
  /// it.
  private static func named(_ uses: [PermissionUse], _ authorizer: PolicyAuthorizer) -> [PermissionUse] {
    var named = uses.filter { $0.extent != .any }
    let unnamed = uses.filter { $0.extent == .any }
    // The rule for a service also lets its intentions be read, so services are named first.
    for use in unnamed.filter({ $0.resource == .service }) + unnamed.filter({ $0.resource != .service }) {
      guard let resource = use.resource else { continue }
      let neighbours = named.filter { $0.scope == use.scope }
      if neighbours.contains(where: { $0.resource == resource && $0.level.grants(use.level) }) { continue }
      let placeholder = "placeholder"
      let services = neighbours.filter { $0.resource == .service && $0.extent == .exact }.map(\.name)
      let rules = authorizer.rules(in: use.scope).origins.map(\.rule).filter { $0.resource == resource }
      let matched = rules.map { rule in
        rule.isPrefix ? rule.name + placeholder : rule.isGlob ? rule.name.replacing("*", with: placeholder) : rule.name
      }
      let candidates = (services + [placeholder] + matched).lazy.filter { $0 != "*" }.map {
        PermissionUse(resource, use.level, .exact, $0, in: use.scope)
      }
      if let found = candidates.first(where: { $0.isGranted(by: authorizer) }) { named.append(found) }
    }
    return named
  }

  /// - Parameter uses: a minimal list of uses in one namespace.
  /// - Returns: each rule with the uses that it grants.
  private static func rules(for uses: [PermissionUse], within current: CompiledRules) -> [(
    rule: Rule, uses: [PermissionUse]
  )] {
    var rules: [(rule: Rule, uses: [PermissionUse])] = []
    var services: [[UInt8]?: [PermissionUse]] = [:]
    checkInvariant(uses.allSatisfy { $0.scope == uses[0].scope }, "the uses are of one namespace")
    for use in uses {
      guard let resource = use.resource else { continue }
      if resource == .service || resource == .intention {
        services[use.extent == .prefix ? nil : use.name.wireBytes, default: []].append(use)
        continue
      }
      var rule = Rule(resource, use.level)
      rule.isPrefix = use.extent == .prefix
      rule.name = use.name
      rules.append((rule, [use]))
    }
    for (name, uses) in services.sorted(by: {
      $1.key != nil && ($0.key == nil || ($0.key ?? []).lexicographicallyPrecedes($1.key ?? []))
    }) {
      let rule = serviceRule(name.map { String(wire: $0) }, for: uses + (services[nil] ?? []), within: current)
      let isImplied =
        name != nil && rule.level == .read && rule.intentions == nil
        && rules.contains {
          $0.rule.resource == .service && $0.rule.isPrefix && $0.rule.level == .read && $0.rule.intentions == nil
        }
      if !isImplied { rules.append((rule, uses)) }
    }
    return completedForOperator(rules)
  }

  /// The rule that grants access to a service and to its intentions. Access to the service implies read access to the
  /// intentions.
  ///
  /// - Parameter name: the service; nil for all services.
  private static func serviceRule(_ name: String?, for uses: [PermissionUse], within current: CompiledRules) -> Rule {
    func level(of resource: RuleResource) -> AccessLevel? {
      uses.filter { $0.resource == resource }.map(\.level).max { $0.grantsLess(than: $1) }
    }
    var rule = Rule(.service, level(of: .service) ?? .deny)
    rule.isPrefix = name == nil
    rule.name = name ?? ""
    let mayReadIntentions = name.map { current.allows(.intentionRead($0)) } ?? current.allowsReadingAllIntentions
    let implied = rule.level == .deny ? AccessLevel.deny : .read
    let wanted = level(of: .intention) ?? (mayReadIntentions ? implied : .deny)
    if wanted != implied { rule.intentions = wanted }
    return rule
  }

  /// Adds denials for `mesh` and `peering`, which would otherwise follow the `operator` rule.
  private static func completedForOperator(_ rules: [(rule: Rule, uses: [PermissionUse])]) -> [(
    rule: Rule, uses: [PermissionUse]
  )] {
    guard rules.contains(where: { $0.rule.resource == .operator }) else { return rules }
    let unused = [RuleResource.mesh, .peering].filter { resource in !rules.contains { $0.rule.resource == resource } }
    return rules + unused.map { (Rule($0, .deny), []) }
  }

  package static let schema = Schema<LeastPolicy>("LeastPolicy") {
    $0.field("Rules", \.rules)
    $0.field("Removed", \.removed, .neverNil)
    $0.field("Added", \.added, .neverNil)
  }
}
