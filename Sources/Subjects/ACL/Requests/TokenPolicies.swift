package import Model
package import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore

/// A token's effective policies: its own, those of its roles, and the synthetic policies of its identities.
package struct TokenPolicies {
  /// Without duplicates, in the token's order; only those that are valid in the datacenter.
  package private(set) var policies: [ACLPolicy] = []
  package private(set) var roles: [ACLRole] = []
  /// The policies that the token gets from its namespace's defaults.
  private(set) var defaults: [ACLPolicy] = []
  private var seen: Set<String> = []
  private let datacenter: String?

  /// - Parameter datacenter: nil includes the policies of all datacenters.
  package init(_ token: ACLToken, in snapshot: StateSnapshot, datacenter: String?) {
    self.init(linksOf: token, in: snapshot.in(token.scope), datacenter: datacenter)
    guard let links = snapshot.tables.record(of: token.scope)?.defaults else { return }
    var holder = ACLToken()
    holder.policies = links.policies
    holder.roles = links.roles
    defaults =
      TokenPolicies(linksOf: holder, in: snapshot.in(token.scope.defaultNamespace), datacenter: datacenter).policies
  }

  private init(linksOf token: ACLToken, in snapshot: StateSnapshot, datacenter: String?) {
    self.datacenter = datacenter
    roles = token.roles.compactMap { snapshot.aclRole(id: $0.id).value }
    for link in token.policies + roles.flatMap(\.policies) {
      if let policy = snapshot.aclPolicy(id: link.id).value?.value { add(policy) }
    }
    for policy in Self.implied(by: token, roles) { add(policy) }
    for link in token.templatedPolicies + roles.flatMap(\.templatedPolicies) where !link.isBuiltin {
      guard let template = snapshot.policyTemplate(id: link.templateID) else { continue }
      add(template.policy(link.templateVariables, datacenters: link.datacenters))
    }
  }

  /// The synthetic policies of the identities and built-in templates of a token and its roles.
  package static func implied(by token: ACLToken, _ roles: [ACLRole]) -> [ACLPolicy] {
    var policies = (token.serviceIdentities + roles.flatMap(\.serviceIdentities)).map(\.policy)
    policies += (token.nodeIdentities + roles.flatMap(\.nodeIdentities)).map(\.policy)
    policies += (token.templatedPolicies + roles.flatMap(\.templatedPolicies)).compactMap(\.policy)
    for place in policies.indices { policies[place].scope = token.scope }
    return policies
  }

  package func authorizer(of token: ACLToken, fallback: CompiledRules.Fallback) -> PolicyAuthorizer {
    let rules = CompiledRules.compile(policies, defaults: defaults, of: token.scope, fallback: fallback)
    return PolicyAuthorizer(accessorID: token.accessorID, of: token.scope, rules: rules)
  }

  private mutating func add(_ policy: ACLPolicy) {
    let isValid = datacenter.map { policy.isValid(in: $0) } ?? true
    // A template may be linked twice, for different datacenters.
    if isValid, seen.insert(datacenter == nil ? "\(policy.id) \(policy.datacenters)" : policy.id).inserted {
      policies.append(policy)
    }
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
  package func isValid(in datacenter: String) -> Bool { datacenters.isEmpty || datacenters.contains(datacenter) }
}

extension CompiledRules {
  /// The merged rules of all policies. An unparsable policy might deny something, so a token that has one is denied
  /// everything.
  package static func compile(
    _ policies: [ACLPolicy], defaults: [ACLPolicy] = [], of scope: Scope = .default, fallback: Fallback
  ) -> CompiledRules {
    guard var sources = try? (policies + defaults).map(PolicySource.init) else {
      return CompiledRules([], of: scope, fallback: .deny)
    }
    for place in sources.indices.suffix(defaults.count) { sources[place].isNamespaceDefault = true }
    return CompiledRules(sources, of: scope, fallback: fallback)
  }

  /// A key that is equal for tokens with the same rules. A recorded token gets a unique key, so that everything that
  /// depends on its permissions is checked again when the recording starts.
  static func version(of policies: [ACLPolicy], defaults: [ACLPolicy], for token: ACLToken?) -> [String] {
    let scope = token?.scope ?? .default
    var own = policies.map(\.version)
    if let token, let recording = token.recording { own.append("\(token.accessorID) since \(recording.since)") }
    return scope.isDefault && defaults.isEmpty ? own : own + ["in \(scope)"] + defaults.map(\.version)
  }
}
