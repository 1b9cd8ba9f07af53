package import Model
package import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore

/// A token's effective policies: its own, those of its roles, and the synthetic policies of its identities.
package struct TokenPolicies {
  /// Without duplicates, in the token's order; only those that are valid in the datacenter.
  package private(set) var policies: [ACLPolicy] = []
  package private(set) var roles: [ACLRole] = []
  private var seen: Set<String> = []
  private let datacenter: String?

  /// - Parameter datacenter: nil includes the policies of all datacenters.
  package init(_ token: ACLToken, in snapshot: StateSnapshot, datacenter: String?) {
    self.datacenter = datacenter
    roles = token.roles.compactMap { snapshot.aclRole(id: $0.id).value }
    for link in token.policies + roles.flatMap(\.policies) {
      if let policy = snapshot.aclPolicy(id: link.id).value?.value { add(policy) }
    }
    for policy in Self.implied(by: token, roles) { add(policy) }
  }

  /// The synthetic policies of the identities and templates of a token and its roles.
  package static func implied(by token: ACLToken, _ roles: [ACLRole]) -> [ACLPolicy] {
    var policies = (token.serviceIdentities + roles.flatMap(\.serviceIdentities)).map(\.policy)
    policies += (token.nodeIdentities + roles.flatMap(\.nodeIdentities)).map(\.policy)
    policies += (token.templatedPolicies + roles.flatMap(\.templatedPolicies)).compactMap(\.policy)
    return policies
  }

  private mutating func add(_ policy: ACLPolicy) {
    let isValid = datacenter.map { policy.isValid(in: $0) } ?? true
    if isValid, seen.insert(policy.id).inserted { policies.append(policy) }
  }
}

extension Reader {
  /// The request's token; a token without permissions if there is none.
  func ownToken(in state: StateSnapshot) throws(ServerError) -> ACLToken {
    let secret = isAnonymous ? ACLToken.anonymousSecret : Secret(token)
    guard let found = state.aclTokenRow(secret: secret)?.value else {
      if isAnonymous { return ACLToken() }
      throw .tokenNotFound
    }
    return found
  }
}

extension ACLPolicy {
  func isValid(in datacenter: String) -> Bool { datacenters.isEmpty || datacenters.contains(datacenter) }
}

extension CompiledRules {
  /// The merged rules of all policies. An unparsable policy might deny something, so a token that has one is denied
  /// everything.
  package static func compile(_ policies: [ACLPolicy], fallback: Fallback) -> CompiledRules {
    var sources: [PolicySource] = []
    for policy in policies {
      guard let rules = try? PolicyRules(policy.rules) else { return CompiledRules([], fallback: .deny) }
      sources.append(PolicySource(id: policy.id, name: policy.name, rules: rules.rules))
    }
    return CompiledRules(sources, fallback: fallback)
  }
}
