package import Model
import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore

extension StateSnapshot {
  /// Watches everything that can change the permissions of any token.
  static let accessWatch: [WatchPoint] = [
    .index(IndexName.aclTokens), .index(IndexName.aclPolicies), .index(IndexName.aclRoles),
  ]

  // MARK: Tokens

  /// A token by its accessor.
  package func aclToken(accessor: String) -> QueryResult<ACLToken?> {
    tokenResult(tables.aclTokens[.of(accessor)])
  }

  /// Looks up a token by its secret, in any namespace.
  package func aclToken(secret: Secret) -> QueryResult<ACLToken?> {
    let row = aclTokenRow(secret: secret)
    return read(in: row?.value.scope ?? .default) { $0.tokenResult(row) }
  }

  private func tokenResult(_ row: Row<ACLToken>?) -> QueryResult<ACLToken?> {
    ofTokens(row.map { withCurrentLinks($0.value) }, haveLinks: row?.value.hasLinks == true)
  }

  /// A result that shows links also changes when their targets are renamed or deleted.
  private func ofTokens<Value>(_ value: Value, haveLinks: Bool) -> QueryResult<Value> {
    result(value, of: [IndexName.aclTokens] + (haveLinks ? [IndexName.aclPolicies, IndexName.aclRoles] : []))
  }

  private func ofRoles<Value>(_ value: Value, haveLinks: Bool) -> QueryResult<Value> {
    result(value, of: [IndexName.aclRoles] + (haveLinks ? [IndexName.aclPolicies] : []))
  }

  private func result<Value>(_ value: Value, of indexes: [String]) -> QueryResult<Value> {
    QueryResult(
      index: indexes.reduce(0) { max($0, tables.index(of: $1)) }, value: value, watch: indexes.map { .index($0) })
  }

  /// Whether any namespace has a token with this accessor.
  package func hasToken(accessor: String) -> Bool {
    tables[shared: Schemas.aclTokens][.of(accessor)] != nil
      || tables.namespaceTokens.rows.values(prefix: .of(accessor, closed: true)).contains { _ in true }
  }

  /// The accessor IDs of this namespace's tokens.
  package var tokenAccessors: [String] { tables.aclTokens.rows.values.map(\.value.accessorID) }

  /// The token as stored.
  package func aclTokenRow(secret: Secret) -> Row<ACLToken>? { tables.aclToken(secret) }

  /// Selects the tokens of a list.
  package enum TokenSelection: Sendable, Equatable {
    case all
    case policy(id: String)
    case role(id: String)
    case authMethod(String)
    /// With an identity or a templated policy for that service.
    case service(String)
    /// By accessor.
    case accessors([String])
  }

  /// Tokens sorted by accessor.
  package func aclTokens(_ selection: TokenSelection = .all) -> QueryResult<[ACLToken]> {
    let rows: [Row<ACLToken>]
    switch selection {
    case .all: rows = Array(tables.aclTokens.rows.values)
    case .policy(let id): rows = tokens(Schemas.ACLTokenIndex.policy, id)
    case .role(let id): rows = tokens(Schemas.ACLTokenIndex.role, id)
    case .authMethod(let name): rows = tokens(Schemas.ACLTokenIndex.authMethod, name)
    case .accessors(let ids): rows = ids.compactMap { tables.aclTokens[.of($0)] }
    case .service(let name): rows = tables.aclTokens.rows.values.filter { $0.value.isAbout(service: name) }
    }
    return ofTokens(rows.map { withCurrentLinks($0.value) }, haveLinks: rows.contains(where: \.value.hasLinks))
  }

  private func tokens(_ index: Int, _ name: String) -> [Row<ACLToken>] {
    Array(tables.aclTokens.index(index).values(prefix: .of(name, closed: true)))
  }

  /// Expired tokens of all namespaces, at most twice `limit`.
  package func expiredTokens(at now: Timestamp, limit: Int) -> [ACLToken] {
    expiringTokens.flatMap { $0.values.prefix(limit).map(\.value).filter { $0.isExpired(at: now) } }
  }

  /// The next expiration time of any token.
  package var nextTokenExpiration: Timestamp? { expiringTokens.compactMap { $0.first?.value.expirationTime }.min() }

  private var expiringTokens: [RadixTree<Row<ACLToken>>] {
    [
      tables.aclTokens.index(Schemas.ACLTokenIndex.expiration),
      tables.namespaceTokens.index(Schemas.NamespaceTokenIndex.expiration),
    ]
  }

  /// The index of the last ACL bootstrap; 0 if there was none.
  package var aclBootstrapIndex: UInt64 { tables.index(of: IndexName.aclBootstrap) }

  /// Whether no token was ever created, apart from the anonymous one, which servers create themselves.
  package var awaitsBootstrap: Bool {
    let anonymous = tables.aclTokens[.of(ACLToken.anonymousAccessor)]?.value.modifyIndex ?? 0
    return aclBootstrapIndex == 0 && tables.index(of: IndexName.aclTokens) <= anonymous
  }

  /// The token with current names in its links and without links to deleted objects.
  private func withCurrentLinks(_ token: ACLToken) -> ACLToken {
    guard token.hasLinks else { return token }
    var token = token
    token.policies = currentPolicies(token.policies)
    token.templatedPolicies = currentTemplates(token.templatedPolicies)
    token.roles = token.roles.compactMap { link in
      tables.aclRoles[.of(link.id)].map { ACLLink(id: $0.value.id, name: $0.value.name) }
    }
    return token
  }

  private func currentPolicies(_ links: [ACLLink]) -> [ACLLink] {
    links.compactMap { link in
      tables.aclPolicies[.of(link.id)].map { ACLLink(id: $0.value.id, name: $0.value.name) }
    }
  }

  private func currentTemplates(_ links: [ACLTemplatedPolicy]) -> [ACLTemplatedPolicy] {
    links.compactMap { link in
      if link.isBuiltin { return link }
      guard let stored = tables.aclPolicies[.of(link.templateID)] else { return nil }
      var link = link
      link.templateName = stored.value.name
      return link
    }
  }

  // MARK: Policies

  package func aclPolicy(id: String) -> QueryResult<Row<ACLPolicy>?> { policyResult(tables.aclPolicies[.of(id)]) }

  package func aclPolicy(name: String) -> QueryResult<Row<ACLPolicy>?> {
    policyResult(tables.aclPolicies.index(Schemas.ACLNameIndex.name).value(.of(name)))
  }

  private func policyResult(_ row: Row<ACLPolicy>?) -> QueryResult<Row<ACLPolicy>?> {
    QueryResult(
      index: tables.index(of: IndexName.aclPolicies), value: row, watch: [.index(IndexName.aclPolicies)])
  }

  /// Sorted by name.
  package func aclPolicies() -> QueryResult<[Row<ACLPolicy>]> {
    QueryResult(
      index: tables.index(of: IndexName.aclPolicies),
      value: Array(tables.aclPolicies.index(Schemas.ACLNameIndex.name).values),
      watch: [.index(IndexName.aclPolicies)])
  }

  /// A built-in template, or a template stored in this namespace.
  func policyTemplate(named name: String) -> PolicyTemplate? {
    PolicyTemplate.named(name) ?? aclPolicy(name: name).value.flatMap { PolicyTemplate($0.value) }
  }

  func policyTemplate(id: String) -> PolicyTemplate? {
    PolicyTemplate.identified(id) ?? aclPolicy(id: id).value.flatMap { PolicyTemplate($0.value) }
  }

  // MARK: Roles

  package func aclRole(id: String) -> QueryResult<ACLRole?> { roleResult(tables.aclRoles[.of(id)]) }

  package func aclRole(name: String) -> QueryResult<ACLRole?> {
    roleResult(tables.aclRoles.index(Schemas.ACLRoleIndex.name).value(.of(name)))
  }

  private func roleResult(_ row: Row<ACLRole>?) -> QueryResult<ACLRole?> {
    ofRoles(row.map { withCurrentLinks($0.value) }, haveLinks: row?.value.hasLinks == true)
  }

  /// Sorted by name.
  ///
  /// - Parameter policy: the id of a policy that the roles must have; nil for all roles.
  package func aclRoles(policy: String? = nil) -> QueryResult<[ACLRole]> {
    let rows =
      if let policy {
        Array(tables.aclRoles.index(Schemas.ACLRoleIndex.policy).values(prefix: .of(policy, closed: true)))
      } else {
        Array(tables.aclRoles.index(Schemas.ACLRoleIndex.name).values)
      }
    return ofRoles(rows.map { withCurrentLinks($0.value) }, haveLinks: rows.contains(where: \.value.hasLinks))
  }

  private func withCurrentLinks(_ role: ACLRole) -> ACLRole {
    guard role.hasLinks else { return role }
    var role = role
    role.policies = currentPolicies(role.policies)
    role.templatedPolicies = currentTemplates(role.templatedPolicies)
    return role
  }

  // MARK: Defaults of namespaces

  /// The defaults with current names in their links, and without links to deleted objects.
  package func withCurrentLinks(_ defaults: Namespace.Defaults) -> Namespace.Defaults {
    var holder = ACLToken()
    holder.policies = defaults.policies
    holder.roles = defaults.roles
    holder = self.in(scope.defaultNamespace).withCurrentLinks(holder)
    var current = defaults
    current.policies = holder.policies
    current.roles = holder.roles
    return current
  }

  // MARK: Auth methods and binding rules

  package func aclAuthMethod(_ name: String) -> QueryResult<Row<ACLAuthMethod>?> {
    QueryResult(
      index: tables.index(of: IndexName.aclAuthMethods), value: tables.aclAuthMethods[.of(name)],
      watch: [.index(IndexName.aclAuthMethods)])
  }

  package func aclAuthMethods() -> QueryResult<[Row<ACLAuthMethod>]> {
    QueryResult(
      index: tables.index(of: IndexName.aclAuthMethods), value: Array(tables.aclAuthMethods.rows.values),
      watch: [.index(IndexName.aclAuthMethods)])
  }

  package func aclBindingRule(_ id: String) -> QueryResult<Row<ACLBindingRule>?> {
    QueryResult(
      index: tables.index(of: IndexName.aclBindingRules), value: tables.aclBindingRules[.of(id)],
      watch: [.index(IndexName.aclBindingRules)])
  }

  /// - Parameter authMethod: "" for the rules of all methods.
  package func aclBindingRules(authMethod: String = "") -> QueryResult<[Row<ACLBindingRule>]> {
    let rows =
      if authMethod.isEmpty {
        Array(tables.aclBindingRules.rows.values)
      } else {
        Array(
          tables.aclBindingRules.index(Schemas.ACLBindingRuleIndex.authMethod)
            .values(prefix: .of(authMethod, closed: true)))
      }
    return QueryResult(
      index: tables.index(of: IndexName.aclBindingRules), value: rows, watch: [.index(IndexName.aclBindingRules)])
  }
}

extension ACLToken {
  fileprivate func isAbout(service name: String) -> Bool {
    serviceIdentities.contains { $0.serviceName == name }
      || templatedPolicies.contains { $0.templateName == "builtin/service" && $0.templateVariables?.name == name }
  }
}

extension Tables {
  package func aclToken(_ secret: Secret) -> Row<ACLToken>? {
    guard let row = tokenInAnyNamespace(secret) else { return nil }
    return row.value.scope.isDefault || isWritable(row.value.scope) ? row : nil
  }

  /// Finds a token even if its namespace or partition is being deleted.
  func tokenInAnyNamespace(_ secret: Secret) -> Row<ACLToken>? {
    if secret.isEmpty { return nil }
    let key = Schemas.secretKey(secret)
    let row =
      self[shared: Schemas.aclTokens].index(Schemas.ACLTokenIndex.secret).value(key)
      ?? namespaceTokens.index(Schemas.NamespaceTokenIndex.secret).values(prefix: key).first { _ in true }
    return row.flatMap { $0.value.secretID == secret ? $0 : nil }
  }
}

extension [ACLTemplatedPolicy] {
  /// The links to the templates that are stored as policies, as opposed to built in.
  var storedLinks: [ACLLink] { filter { !$0.isBuiltin }.map { ACLLink(id: $0.templateID) } }
}

extension ACLToken {
  /// The links to its policies and its stored templates.
  var policyLinks: [ACLLink] { policies + templatedPolicies.storedLinks }
}

extension ACLRole {
  /// The links to its policies and its stored templates.
  var policyLinks: [ACLLink] { policies + templatedPolicies.storedLinks }
}

extension ACLToken {
  fileprivate var hasLinks: Bool { !policies.isEmpty || !roles.isEmpty || !templatedPolicies.isEmpty }
}

extension ACLRole {
  fileprivate var hasLinks: Bool { !policies.isEmpty || !templatedPolicies.isEmpty }
}
