import Model

/// Why a token has or lacks a permission, and how to change that.
package struct Explanation: Sendable, Equatable {
  package var permission: Permission
  package var isAllowed: Bool
  package var reason: CompiledRules.Reason
  /// The smallest change that would reverse the decision: a rule to add, or a hint if a rule has to be removed.
  package var remedy: String

  package init(_ permission: Permission, _ rules: CompiledRules) {
    self.permission = permission
    isAllowed = rules.allows(permission)
    reason = rules.reason(for: permission)
    remedy = Remedy(permission, isAllowed: isAllowed, reason).text
  }

  /// Explains a decision in a given namespace, which need not be the token's own.
  package init(_ permission: Permission, _ authorizer: PolicyAuthorizer, in scope: Scope) {
    self.init(permission, authorizer.rules(in: scope))
    let resource = permission.target.resource
    if !isAllowed, !authorizer.ownScope.isDefaultPartition,
      resource.isOfDatacenter || !scope.isInSamePartition(as: authorizer.ownScope)
    {
      remedy = "a token of partition \(authorizer.ownScope.partition) has no permissions outside it"
    } else if !authorizer.ownScope.isDefaultNamespace, !isAllowed,
      resource.isNamespaced ? scope != authorizer.ownScope : permission.target.access == .write || resource != .node
    {
      remedy =
        "a token of namespace \(authorizer.ownScope) can get this permission "
        + "only from the default policies of that namespace"
    } else if remedy.hasPrefix(resource.rawValue) || remedy.hasPrefix("service") {
      if resource.isNamespaced, scope.namespace != authorizer.ownScope.namespace {
        remedy = "namespace \"\(scope.namespace)\" { \(remedy) }"
      }
      if !resource.isOfDatacenter, !scope.isInSamePartition(as: authorizer.ownScope) {
        remedy = "partition \"\(scope.partition)\" { \(remedy) }"
      }
    }
  }
}

/// Finds the smallest rule that reverses a decision.
private struct Remedy {
  let text: String

  init(_ permission: Permission, isAllowed: Bool, _ reason: CompiledRules.Reason) {
    let (resource, access, _) = permission.target
    if permission == .open {
      text = ""
      return
    }
    // Of several rules for the same resource, deny wins: adding a rule does not help.
    if !isAllowed, case .rule(let origin) = reason, origin.rule.level == .deny,
      Self.hasSameSubject(origin.rule, permission)
    {
      text =
        "the rule at \(origin.rule.position) of the policy \"\(origin.policyName)\" denies this: change or remove it"
      return
    }
    let level = isAllowed ? AccessLevel.deny : access
    switch resource {
    case .acl, .keyring, .mesh, .operator, .peering: text = "\(resource.rawValue) = \"\(level.rawValue)\""
    case .intention:
      text = "service\(Self.form(permission)) { policy = \"read\" intentions = \"\(level.rawValue)\" }"
    default: text = "\(resource.rawValue)\(Self.form(permission)) { policy = \"\(level.rawValue)\" }"
    }
  }

  private static func hasSameSubject(_ rule: Rule, _ permission: Permission) -> Bool {
    let target = permission.target
    if target.resource != rule.resource { return false }
    return RuleResource.scalars.contains(rule.resource) || (!rule.isPrefix && !rule.isGlob && rule.name == target.name)
  }

  /// `_prefix "a"` or ` "a"`.
  private static func form(_ permission: Permission) -> String {
    switch permission {
    case .keyWritePrefix(let prefix): "_prefix \"\(prefix)\""
    case .nodeReadAll, .serviceReadAll, .serviceWriteAny, .intentionRead("*"), .intentionWrite("*"): "_prefix \"\""
    default: " \"\(permission.target.name ?? "")\""
    }
  }
}
