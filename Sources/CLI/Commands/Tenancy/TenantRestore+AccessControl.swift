import Basics
import ConsulClient
import Model
import ProconsulACL
import ProconsulKernel
import ProconsulStore

extension TenantRestore {
  /// Restores the ACL records of one namespace. The servers assign new ids to policies and roles, so links are
  /// restored by name. Tokens keep their accessor ids and secrets.
  func addAccessControl(of state: StateSnapshot, _ acl: AccessControlEndpoint) async throws {
    for var policy in state.aclPolicies().value.map(\.value) {
      let other = try await explaining("Error reading the policy \(policy.name.goQuoted)") {
        try await acl.policy(name: policy.name)
      }
      if let other, other.id != policy.id, !other.hasGrants(of: policy) { displaced.insert(policy.id) }
      policy.id = ""
      try await attempt(
        "policy", policy.name, unless: { try await acl.policy(name: policy.name) != nil },
        { try await acl.create(policy) })
    }
    for var role in state.aclRoles().value {
      let other = try await explaining("Error reading the role \(role.name.goQuoted)") {
        try await acl.role(name: role.name)
      }
      if other?.id == role.id { continue }
      if hasDisplacedLink("role", role.name, role.policies, role.templatedPolicies)
        || other?.hasGrants(of: role) == false
      {
        displaced.insert(role.id)
        continue
      }
      role.id = ""
      role.policies = role.policies.byName
      role.templatedPolicies = role.templatedPolicies.byName
      try await attempt(
        "role", role.name, unless: { try await acl.role(name: role.name) != nil }, { try await acl.create(role) })
    }
    for method in state.aclAuthMethods().value.map(\.value) {
      try await attempt(
        "auth method", method.name, unless: { try await acl.authMethod(method.name) != nil },
        { try await acl.create(method) })
    }
    for var rule in state.aclBindingRules().value.map(\.value) {
      let bound =
        rule.bindType == "role"
        ? state.aclRole(name: rule.bindName).value?.id
        : rule.bindType == "policy" ? state.aclPolicy(name: rule.bindName).value?.value.id : nil
      if hasDisplacedLink("binding rule", rule.bindName, [ACLLink(id: bound ?? "", name: rule.bindName)]) { continue }
      rule.id = ""
      func isSame(_ other: ACLBindingRule) -> Bool {
        (other.authMethod, other.selector, other.bindType, other.bindName, other.bindVars) == (
          rule.authMethod, rule.selector, rule.bindType, rule.bindName, rule.bindVars
        )
      }
      try await attempt(
        "binding rule", rule.bindName, unless: { try await acl.bindingRules().contains(where: isSame) },
        { try await acl.create(rule) })
    }
    try await addTokens(of: state, acl)
  }

  private func addTokens(of state: StateSnapshot, _ acl: AccessControlEndpoint) async throws {
    let tokens = state.aclTokens().value.filter {
      $0.authMethod.isEmpty && !$0.isDisabled && !$0.isExpired(at: WallClock.now())
    }
    if tokens.isEmpty { return }
    let ids = try await explaining("Error listing the policies and roles") {
      Set(try await acl.policies().map(\.id) + acl.roles().map(\.id))
    }
    for token in tokens {
      let present = try? await acl.token(accessor: token.accessorID)
      // A local token outlives the policies of an orphaned namespace, and loses its links to them.
      func lost(_ links: [ACLLink], _ kept: [ACLLink]?) -> [ACLLink] {
        guard let kept else { return links }
        return links.filter { token.local && !ids.contains($0.id) && !kept.map(\.name).contains($0.name) }
      }
      let policies = lost(token.policies, present?.policies)
      let roles = lost(token.roles, present?.roles)
      if hasDisplacedLink("token", token.accessorID, policies + roles, token.templatedPolicies) { continue }
      var new = present ?? token
      new.policies = (present?.policies ?? []) + policies.byName
      new.roles = (present?.roles ?? []) + roles.byName
      new.templatedPolicies = new.templatedPolicies.byName
      if present == nil {
        try await attempt(
          "token", token.accessorID, unless: { (try? await acl.token(accessor: token.accessorID)) != nil },
          { try await acl.create(new) })
      } else {
        try await attempt(
          "links of a token", token.accessorID, unless: { (policies + roles).isEmpty }, { try await acl.update(new) })
      }
    }
  }

  /// Links the defaults of a namespace to the same policies and roles, or to restored copies of them.
  ///
  /// A default that has since been deleted is omitted, because its deletion would also have removed it from the
  /// namespace.
  ///
  /// - Parameters:
  ///   - state: the saved default namespace of the partition, which holds the policies and roles.
  ///   - acl: an endpoint whose requests go to that default namespace.
  func relinked(
    _ defaults: Namespace.Defaults, of namespace: String, _ state: StateSnapshot, _ acl: AccessControlEndpoint
  ) async throws -> Namespace.Defaults {
    if defaults.policies.isEmpty, defaults.roles.isEmpty { return defaults }
    let policies = try await acl.policies()
    let roles = try await acl.roles()
    var new = defaults
    new.policies = []
    new.roles = []
    func leaveOut(_ kind: String, _ link: ACLLink) {
      console.warn(
        "The namespace \(namespace.goQuoted) had the default \(kind) \(link.name.goQuoted), which no longer exists")
    }
    for link in defaults.policies {
      var id = policies.first { $0.id == link.id }?.id
      if id == nil, let copy = try await acl.policy(name: link.name),
        state.aclPolicy(name: link.name).value?.value.hasGrants(of: copy) == true
      {
        id = copy.id
      }
      if let id { new.policies.append(ACLLink(id: id, name: "")) } else { leaveOut("policy", link) }
    }
    for link in defaults.roles {
      let copy = roles.first {
        $0.name == link.name && !displaced.contains(link.id)
          && state.aclRole(name: link.name).value?.hasGrants(of: $0) == true
      }
      let role = roles.first { $0.id == link.id } ?? copy
      if let role { new.roles.append(ACLLink(id: role.id, name: "")) } else { leaveOut("role", link) }
    }
    return new
  }

  /// Whether a record links to a displaced policy or role. Restoring it would change its permissions, so it is
  /// reported as a failure.
  private func hasDisplacedLink(
    _ kind: String, _ name: String, _ links: [ACLLink], _ templates: [ACLTemplatedPolicy] = []
  ) -> Bool {
    let all = links + templates.map { ACLLink(id: $0.templateID, name: $0.templateName) }
    guard let link = all.first(where: { displaced.contains($0.id) }) else { return false }
    fail(
      kind, name,
      "the policy or role \(link.name.goQuoted) now grants different permissions than in the snapshot; rename it")
    return true
  }
}

extension [ACLLink] {
  fileprivate var byName: Self { map { ACLLink(id: "", name: $0.name) } }
}

extension [ACLTemplatedPolicy] {
  fileprivate var byName: Self {
    map { link in
      var link = link
      link.templateID = ""
      return link
    }
  }
}

extension ACLPolicy {
  fileprivate func hasGrants(of other: ACLPolicy) -> Bool { rules == other.rules && datacenters == other.datacenters }
}

extension ACLRole {
  fileprivate func hasGrants(of other: ACLRole) -> Bool {
    policies.byName == other.policies.byName && templatedPolicies.byName == other.templatedPolicies.byName
      && serviceIdentities == other.serviceIdentities && nodeIdentities == other.nodeIdentities
  }
}
