import Model

/// A policy of a token.
package struct PolicySource: Sendable {
  /// Which of the policy's top-level rules apply in every namespace.
  package enum Reach: Sendable { case ownNamespace, servicesEverywhere, everywhere }

  package var id: String
  package var name: String
  package var rules: [Rule]
  package var blocks: [NamespaceBlock: AccessLevel?] = [:]
  package var scope = Scope.default
  package var reach = Reach.ownNamespace
  /// Whether the token inherits the policy from the defaults of its namespace.
  package var isNamespaceDefault = false

  package init(id: String, name: String, rules: [Rule]) {
    self.id = id
    self.name = name
    self.rules = rules
  }
}

/// A rule and its policy.
package struct RuleOrigin: Sendable, Equatable {
  package var policyID: String
  package var policyName: String
  package var rule: Rule
  /// The rule's layer in `ScopedRules`. Lower layers are consulted first.
  var layer = 0
}

/// Merges the rules of several policies into one per resource and name. Of several rules for the same name, deny wins,
/// otherwise the highest access level; the access to intentions is merged separately.
struct RuleMerge {
  private struct Subject: Hashable {
    var resource: RuleResource
    var isPrefix: Bool
    var isGlob: Bool
    /// Canonically equivalent Unicode strings are different names.
    var name: [UInt8]

    init(_ resource: RuleResource, _ rule: Rule) {
      self.resource = resource
      isPrefix = rule.isPrefix
      isGlob = rule.isGlob
      name = rule.name.wireBytes
    }
  }

  /// In order of first appearance.
  private(set) var origins: [RuleOrigin] = []
  private var places: [Subject: Int] = [:]

  init(_ policies: [PolicySource]) {
    for policy in policies {
      for rule in policy.rules { add(rule, policy) }
    }
  }

  private mutating func add(_ rule: Rule, _ policy: PolicySource) {
    add(RuleOrigin(policyID: policy.id, policyName: policy.name, rule: rule))
    guard rule.resource == .service, let intentions = rule.intentions else { return }
    var about = rule
    about.resource = .intention
    about.level = intentions
    add(RuleOrigin(policyID: policy.id, policyName: policy.name, rule: about))
  }

  private mutating func add(_ origin: RuleOrigin) {
    let rule = origin.rule
    let subject = Subject(rule.resource, rule)
    guard let place = places[subject] else {
      places[subject] = origins.count
      origins.append(origin)
      return
    }
    if rule.level.takesPrecedence(over: origins[place].rule.level) { origins[place] = origin }
  }

  /// The rules for intentions: explicit ones, and those implied by service rules. Access to a service implies read access to
  /// its intentions.
  func completed() -> [RuleOrigin] {
    var all = origins
    for origin in origins where origin.rule.resource == .service {
      var about = origin
      about.rule.resource = .intention
      about.rule.level = origin.rule.level == .deny ? .deny : .read
      if places[Subject(.intention, about.rule)] == nil { all.append(about) }
    }
    return all
  }
}
