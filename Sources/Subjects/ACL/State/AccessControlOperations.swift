package import Model
import ProconsulKernel
import ProconsulStore

extension StateTransaction {
  mutating func apply(_ command: AccessControlCommand) throws(ACLStateError) {
    switch command {
    case .legacy(let request): try apply(request)
    case .bootstrap(let request): try bootstrap(request.token, resetIndex: request.resetIndex)
    case .setTokens(let request): try setTokens(request)
    case .deleteTokens(let request): for id in request.tokenIDs { deleteToken(id) }
    case .setPolicies(let request): try setPolicies(request.policies, by: request.author)
    case .deletePolicies(let request): for id in request.policyIDs { deletePolicy(id, by: request.author) }
    case .setRoles(let request): try setRoles(request)
    case .deleteRoles(let request): for id in request.roleIDs { deleteRole(id) }
    case .setBindingRules(let request):
      try attempt { (transaction) throws(ACLStateError) in
        for rule in request.bindingRules { try transaction.setBindingRule(rule) }
      }
    case .deleteBindingRules(let request): for id in request.bindingRuleIDs { deleteBindingRule(id) }
    case .setAuthMethods(let request): for method in request.authMethods { setAuthMethod(method) }
    case .deleteAuthMethods(let request): for name in request.authMethodNames { deleteAuthMethod(name) }
    }
  }

  // MARK: Tokens

  /// Creates the first token of a cluster, or another one after a bootstrap reset.
  private mutating func bootstrap(_ token: ACLToken, resetIndex: UInt64) throws(ACLStateError) {
    let done = tables.index(of: IndexName.aclBootstrap)
    if done > 0 {
      if resetIndex == 0 { throw .bootstrapDone(resetIndex: done) }
      if resetIndex != done { throw .wrongResetIndex(given: resetIndex, expected: done) }
    }
    try requireFreeSecret(of: token)
    try setToken(token, allowsMissingLinks: false)
    bumpIndex(IndexName.aclBootstrap)
  }

  private mutating func setTokens(_ request: ACLTokenBatchSetRequest) throws(ACLStateError) {
    try attempt { (transaction) throws(ACLStateError) in
      for token in request.tokens {
        if request.cas {
          let stored = transaction.stored(token)?.value.modifyIndex ?? 0
          if stored != token.modifyIndex { continue }
        }
        if request.prohibitUnprivileged, !transaction.grantsPermissions(token) { continue }
        // A local token must not hold up the replication of all others.
        if !request.fromReplication { try transaction.requireFreeSecret(of: token) }
        try transaction.setToken(token, allowsMissingLinks: request.allowMissingLinks)
      }
    }
  }

  private func requireFreeSecret(of token: ACLToken) throws(ACLStateError) {
    // Logs identify a token by its accessor alone, so one namespace must not reuse the accessor of another namespace's
    // token.
    let elsewhere = tables.namespaceTokens.rows.values(prefix: .of(token.accessorID, closed: true)).contains {
      $0.value.scope != scope
    }
    if elsewhere || (!scope.isDefault && tables[shared: Schemas.aclTokens][.of(token.accessorID)] != nil) {
      throw .accessorTaken
    }
    guard !follows(.duplicateNamesAndSecrets), let holder = tables.tokenInAnyNamespace(token.secretID) else { return }
    if holder !== stored(token) { throw .secretTaken }
  }

  /// Whether the token has an identity, or a link to an existing policy or role.
  private func grantsPermissions(_ token: ACLToken) -> Bool {
    !token.serviceIdentities.isEmpty || !token.nodeIdentities.isEmpty || !token.templatedPolicies.isEmpty
      || token.policies.contains { tables.aclPolicies[.of($0.id)] != nil }
      || token.roles.contains { tables.aclRoles[.of($0.id)] != nil }
  }

  private mutating func setToken(_ token: ACLToken, allowsMissingLinks: Bool) throws(ACLStateError) {
    var token = token
    token.scope = scope
    if !allowsMissingLinks {
      for link in token.policies where tables.aclPolicies[.of(link.id)] == nil { throw .missingPolicy(id: link.id) }
      for link in token.roles where tables.aclRoles[.of(link.id)] == nil { throw .missingRole(id: link.id) }
      if !token.authMethod.isEmpty, tables.in(token.authMethodScope).aclAuthMethods[.of(token.authMethod)] == nil {
        throw .missingAuthMethod(name: token.authMethod)
      }
    }
    let old = stored(token)?.value
    token.createIndex = old?.createIndex ?? index
    token.modifyIndex = index
    if let old, !old.accessorID.isSameName(as: token.accessorID) {
      deleteToken(old.accessorID)
    }
    store(token)
  }

  /// The stored token that this one replaces. A legacy token may have received its accessor only now.
  private func stored(_ token: ACLToken) -> Row<ACLToken>? {
    if let row = tables.aclTokens[.of(token.accessorID)] { return row }
    guard let row = storedToken(secret: token.secretID), row.value.accessorID == row.value.substituteAccessor else {
      return nil
    }
    return row
  }

  private func storedToken(secret: Secret) -> Row<ACLToken>? {
    if secret.isEmpty { return nil }
    let row = tables.aclTokens.index(Schemas.ACLTokenIndex.secret).value(Schemas.secretKey(secret))
    return row?.value.secretID == secret ? row : nil
  }

  /// The legacy ACL API identifies tokens by their secrets.
  private mutating func apply(_ request: LegacyACLRequest) throws(ACLStateError) {
    let old = storedToken(secret: request.acl.id)?.value
    switch LegacyACLRequest.Operation(rawValue: request.op) {
    case .set:
      var token = request.acl.token
      token.createIndex = old?.createIndex ?? index
      token.modifyIndex = index
      if let old { token.accessorID = old.accessorID }
      store(token)
    case .delete: if let old { deleteToken(old.accessorID) }
    case nil: throw .unknownOperation(request.op)
    }
  }

  /// Stores a token unchanged, with its own indexes.
  mutating func store(_ token: ACLToken) {
    var token = token
    if token.accessorID.isEmpty { token.accessorID = token.substituteAccessor }
    if let policy = token.replaceOwnRules() { store(policy) }
    if token.hash.bytes.isEmpty { token.hash = token.contentHash }
    let row = Row(token)
    let old = tables.aclTokens.put(row, owner: owner)
    if old == nil { countUsage { $0.tokens += 1 } }
    if !scope.isDefault { tables.namespaceTokens.put(row, owner: owner) }
    accessChanged(IndexName.aclTokens, .aclToken(token.secretID))
    if let old { notifyWatchers(of: .aclToken(old.value.secretID)) }
  }

  mutating func deleteToken(_ accessor: String) {
    guard let old = tables.aclTokens.remove(.of(accessor), owner: owner) else { return }
    countUsage { $0.tokens -= 1 }
    if !scope.isDefault { tables.namespaceTokens.remove(row: old, owner: owner) }
    accessChanged(IndexName.aclTokens, .aclToken(old.value.secretID))
  }

  // MARK: Policies and roles

  /// The leader checks the name before it proposes a command, but two commands with the same name may have been in flight.
  ///
  /// - Parameters:
  ///   - holder: the id of the stored object with the name.
  ///   - written: the ids in the command, which may keep their names or exchange them.
  private func requireFree(_ name: String, of kind: String, holder: String?, written: [String]) throws(ACLStateError) {
    guard !follows(.duplicateNamesAndSecrets), let holder, !written.contains(where: { $0.isSameName(as: holder) })
    else { return }
    throw .nameTaken(kind: kind, name: name)
  }

  private mutating func setPolicies(_ policies: [ACLPolicy], by author: StringMap) throws(ACLStateError) {
    let ids = policies.map(\.id)
    for policy in policies {
      let holder = tables.aclPolicies.index(Schemas.ACLNameIndex.name).value(.of(policy.name))
      try requireFree(policy.name, of: "policy", holder: holder?.value.id, written: ids)
    }
    for policy in policies { setPolicy(policy, by: author) }
  }

  private mutating func setRoles(_ request: ACLRoleBatchSetRequest) throws(ACLStateError) {
    let ids = request.roles.map(\.id)
    for role in request.roles {
      let holder = tables.aclRoles.index(Schemas.ACLRoleIndex.name).value(.of(role.name))
      try requireFree(role.name, of: "role", holder: holder?.value.id, written: ids)
    }
    try attempt { (transaction) throws(ACLStateError) in
      for role in request.roles { try transaction.setRole(role, allowsMissingLinks: request.allowMissingLinks) }
    }
  }

  private mutating func setPolicy(_ policy: ACLPolicy, by author: StringMap) {
    let old = tables.aclPolicies[.of(policy.id)]?.value
    var policy = policy
    policy.createIndex = old?.createIndex ?? index
    policy.modifyIndex = index
    policy.scope = scope
    store(policy)
    policyChanged(from: old, to: tables.aclPolicies[.of(policy.id)]?.value, by: author)
  }

  mutating func store(_ policy: ACLPolicy) {
    var policy = policy
    policy.translateRules()
    if policy.hash.bytes.isEmpty { policy.hash = policy.contentHash }
    tables.aclPolicies.put(Row(policy), owner: owner)
    accessChanged(IndexName.aclPolicies, .aclPolicy(policy.id))
  }

  private mutating func deletePolicy(_ id: String, by author: StringMap) {
    guard let old = tables.aclPolicies.remove(.of(id), owner: owner) else { return }
    accessChanged(IndexName.aclPolicies, .aclPolicy(id))
    policyChanged(from: old.value, to: nil, by: author)
  }

  private mutating func setRole(_ role: ACLRole, allowsMissingLinks: Bool) throws(ACLStateError) {
    var role = role
    if !allowsMissingLinks {
      for link in role.policies where tables.aclPolicies[.of(link.id)] == nil { throw .missingPolicy(id: link.id) }
    }
    role.createIndex = tables.aclRoles[.of(role.id)]?.value.createIndex ?? index
    role.modifyIndex = index
    role.scope = scope
    store(role)
  }

  mutating func store(_ role: ACLRole) {
    var role = role
    if role.hash.bytes.isEmpty { role.hash = role.contentHash }
    tables.aclRoles.put(Row(role), owner: owner)
    accessChanged(IndexName.aclRoles, .aclRole(role.id))
  }

  private mutating func deleteRole(_ id: String) {
    if tables.aclRoles.remove(.of(id), owner: owner) != nil { accessChanged(IndexName.aclRoles, .aclRole(id)) }
  }

  // MARK: Auth methods and their rules

  private mutating func setBindingRule(_ rule: ACLBindingRule) throws(ACLStateError) {
    if tables.aclAuthMethods[.of(rule.authMethod)] == nil { throw .missingAuthMethod(name: rule.authMethod) }
    var rule = rule
    rule.createIndex = tables.aclBindingRules[.of(rule.id)]?.value.createIndex ?? index
    rule.modifyIndex = index
    rule.scope = scope
    store(rule)
  }

  mutating func store(_ rule: ACLBindingRule) {
    tables.aclBindingRules.put(Row(rule), owner: owner)
    bumpIndex(IndexName.aclBindingRules)
  }

  private mutating func deleteBindingRule(_ id: String) {
    if tables.aclBindingRules.remove(.of(id), owner: owner) != nil { bumpIndex(IndexName.aclBindingRules) }
  }

  private mutating func setAuthMethod(_ method: ACLAuthMethod) {
    var method = method
    method.createIndex = tables.aclAuthMethods[.of(method.name)]?.value.createIndex ?? index
    method.modifyIndex = index
    method.scope = scope
    store(method)
  }

  mutating func store(_ method: ACLAuthMethod) {
    tables.aclAuthMethods.put(Row(method), owner: owner)
    bumpIndex(IndexName.aclAuthMethods)
  }

  /// Deletes an auth method with its binding rules and tokens. Global tokens may come from a method of the same name in the
  /// primary datacenter.
  private mutating func deleteAuthMethod(_ name: String) {
    guard let method = tables.aclAuthMethods.remove(.of(name), owner: owner) else { return }
    bumpIndex(IndexName.aclAuthMethods)
    let rules = tables.aclBindingRules.index(Schemas.ACLBindingRuleIndex.authMethod)
    for rule in Array(rules.values(prefix: .of(name, closed: true))) { deleteBindingRule(rule.value.id) }
    let tokens = tables.aclTokens.index(Schemas.ACLTokenIndex.authMethod)
    let makesGlobal = method.value.tokenLocality == "global"
    var made = tokens.values(prefix: .of(name, closed: true)).filter { $0.value.authMethodScope == scope }
    if scope.isDefaultNamespace {
      made += tables.namespaceTokens.index(Schemas.NamespaceTokenIndex.authMethod).values(
        prefix: .of(scope.partition, name, closed: true))
    }
    for token in made where token.value.local || makesGlobal {
      within(token.value.scope) { $0.deleteToken(token.value.accessorID) }
    }
  }

  /// Call this when a namespace's defaults have changed, or when deleting the namespace has invalidated all its tokens.
  package mutating func permissionsOfAllTokensChanged(in scope: Scope) {
    tables.accessChanges &+= 1
    bumpIndex(IndexName.aclInNamespaces)
    within(scope) { $0.notifyAllWatchers() }
  }

  private mutating func accessChanged(_ table: String, _ row: WatchPoint) {
    tables.accessChanges &+= 1
    bumpIndex(table)
    notifyWatchers(of: row)
    if !scope.isDefault { within(.default) { $0.bumpIndex(IndexName.aclInNamespaces) } }
  }
}
