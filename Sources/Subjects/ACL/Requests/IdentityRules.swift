package import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore

/// Validates and normalizes the policy links and identities of tokens and roles.
struct IdentityRules {
  let state: StateSnapshot
  /// `token` or `role`, for error messages.
  let holder: String

  // MARK: Links

  /// Resolves links by name to ids, and removes duplicates.
  func policies(_ links: [ACLLink]) throws(ServerError) -> [ACLLink] {
    var found: [ACLLink] = []
    for link in links {
      let policy = (link.id.isEmpty ? state.aclPolicy(name: link.name) : state.aclPolicy(id: link.id)).value?.value
      guard let policy else { throw .invalid(Self.missing("policy", link)) }
      if policy.isTemplate {
        throw .invalid("\(policy.name.goQuoted) is a template: attach it to the \(holder) as a templated policy")
      }
      if !found.contains(where: { $0.id == policy.id }) { found.append(ACLLink(id: policy.id, name: policy.name)) }
    }
    return found
  }

  func roles(_ links: [ACLLink]) throws(ServerError) -> [ACLLink] {
    var found: [ACLLink] = []
    for link in links {
      let role = (link.id.isEmpty ? state.aclRole(name: link.name) : state.aclRole(id: link.id)).value
      guard let role else { throw .invalid(Self.missing("role", link)) }
      if !found.contains(where: { $0.id == role.id }) { found.append(ACLLink(id: role.id, name: role.name)) }
    }
    return found
  }

  private static func missing(_ kind: String, _ link: ACLLink) -> String {
    link.id.isEmpty
      ? MatchedPhrase.Recorded.unknownLink(kind: kind, field: "name", value: link.name)
      : MatchedPhrase.Recorded.unknownLink(kind: kind, field: "ID", value: link.id)
  }

  // MARK: Identities

  /// Merges the identities of each service into one that is valid in the union of their datacenters.
  func services(_ identities: [ACLServiceIdentity], isLocal: Bool = false) throws(ServerError) -> [ACLServiceIdentity] {
    var merged: [ACLServiceIdentity] = []
    for identity in identities {
      if identity.serviceName.isEmpty {
        throw .invalid("a service identity of the \(holder) has no name: set ServiceName")
      }
      if isLocal, !identity.datacenters.isEmpty {
        throw .invalid(
          "a local token is valid in one datacenter: remove Datacenters from \(identity.serviceName.goQuoted)")
      }
      guard ACLNames.isValidIdentity(identity.serviceName) else {
        throw .invalid(
          "Service identity \(identity.serviceName.goQuoted) has an invalid name. \(Self.allowedCharacters)")
      }
      guard let place = merged.firstIndex(where: { $0.serviceName == identity.serviceName }) else {
        merged.append(identity)
        continue
      }
      let everywhere = merged[place].datacenters.isEmpty || identity.datacenters.isEmpty
      merged[place].datacenters =
        everywhere ? [] : Array(Set(merged[place].datacenters + identity.datacenters)).sorted(by: bytewiseLess)
    }
    return merged
  }

  func nodes(_ identities: [ACLNodeIdentity]) throws(ServerError) -> [ACLNodeIdentity] {
    if !identities.isEmpty, !state.scope.isDefaultNamespace {
      throw .invalid("only a \(holder) of the default namespace can have a node identity")
    }
    var found: [ACLNodeIdentity] = []
    for identity in identities {
      if identity.nodeName.isEmpty {
        throw .invalid("a node identity of the \(holder) has no name: set NodeName")
      }
      if identity.datacenter.isEmpty {
        throw .invalid("a node identity of the \(holder) has no datacenter: set Datacenter")
      }
      guard ACLNames.isValidIdentity(identity.nodeName) else {
        throw .invalid("Node identity has an invalid name. \(Self.allowedCharacters)")
      }
      if !found.contains(identity) { found.append(identity) }
    }
    return found
  }

  func templates(_ policies: [ACLTemplatedPolicy]) throws(ServerError) -> [ACLTemplatedPolicy] {
    var found: [ACLTemplatedPolicy] = []
    for var policy in policies {
      if policy.templateName.isEmpty, policy.templateID.isEmpty {
        throw .invalid("a templated policy of the \(holder) names no template: set TemplateName")
      }
      let template =
        policy.templateName.isEmpty
        ? state.policyTemplate(id: policy.templateID) : state.policyTemplate(named: policy.templateName)
      guard let template else {
        throw .invalid("unknown template \(policy.templateName.goQuoted): GET /v1/acl/templated-policies lists them")
      }
      if let problem = TemplateRules.problem(template, policy.templateVariables) {
        throw .invalid("invalid variables for \(template.name.goQuoted): \(problem)")
      }
      policy.templateID = template.id
      policy.templateName = template.name
      if !template.needsName { policy.templateVariables = nil }
      let same = found.firstIndex {
        $0.templateID == policy.templateID && $0.templateVariables == policy.templateVariables
      }
      guard let same else {
        found.append(policy)
        continue
      }
      // A templated policy without datacenters applies to all datacenters.
      let known = found[same].datacenters
      found[same].datacenters =
        known.isEmpty || policy.datacenters.isEmpty ? [] : known + policy.datacenters.filter { !known.contains($0) }
    }
    return found
  }

  static let allowedCharacters = TemplateRules.allowedCharacters
}

extension WriteContext {
  /// Resolves the links in a namespace's defaults. Any change needs `acl:write` in the default namespace: a new link
  /// grants its permissions, and removing a link may lift a denial.
  ///
  /// - Parameter old: the current defaults.
  package func resolve(_ defaults: Namespace.Defaults, replacing old: Namespace.Defaults) throws(ServerError)
    -> Namespace.Defaults
  {
    let known = state.withCurrentLinks(old)
    func areKnown(_ links: [ACLLink], _ known: [ACLLink]) -> Bool {
      links.allSatisfy { link in known.contains { link.id.isEmpty ? $0.name == link.name : $0.id == link.id } }
    }
    let areOld = areKnown(defaults.policies, known.policies) && areKnown(defaults.roles, known.roles)
    if !areOld { try require(.aclWrite) }
    let rules = IdentityRules(state: state, holder: "namespace")
    var resolved = defaults
    resolved.policies = try rules.policies(defaults.policies)
    resolved.roles = try rules.roles(defaults.roles)
    if resolved.policies.count < known.policies.count || resolved.roles.count < known.roles.count {
      try require(.aclWrite)
    }
    return resolved
  }
}
