import Model
import ProconsulKernel
package import ProconsulStore

extension StateSnapshot {
  /// A token with more links watches all policies and roles, since each of its blocking queries holds the points.
  private static let linkMax = 8

  /// Watches what can change the permissions of one token, so that logins and other tokens do not wake its queries.
  ///
  /// - Parameter token: the secret in a request; "" for the anonymous token.
  package func accessWatch(of token: String) -> [WatchPoint] {
    let secret = Self.secret(in: token)
    // It may be a token of the primary datacenter that links to replicated policies and roles.
    guard let row = aclTokenRow(secret: secret) else { return Self.accessWatch + [.index(IndexName.aclInNamespaces)] }
    let scope = row.value.scope
    var points = self.in(scope).watch(of: row)
    if !scope.isDefault { points = points.map { $0.in(scope) } }
    guard hasDefaults(scope) else { return points }
    return points + [IndexName.aclPolicies, IndexName.aclRoles].map { WatchPoint.index($0).in(scope.defaultNamespace) }
  }

  private func hasDefaults(_ scope: Scope) -> Bool { tables.record(of: scope)?.defaults.isEmptyValue == false }

  private func watch(of row: Row<ACLToken>) -> [WatchPoint] {
    let secret = row.value.secretID
    let roles = row.value.roles
    let policies = row.value.policyLinks + roles.flatMap { tables.aclRoles[.of($0.id)]?.value.policyLinks ?? [] }
    if roles.count + policies.count > Self.linkMax {
      return [.aclToken(secret), .index(IndexName.aclPolicies), .index(IndexName.aclRoles)]
    }
    return [.aclToken(secret)] + roles.map { .aclRole($0.id) } + policies.map { .aclPolicy($0.id) }
  }

  /// The index of the last change to any token, policy or role. It is the same for all readers, so they can share a response.
  package var accessIndex: UInt64 {
    max(
      tables.index(of: IndexName.aclTokens), tables.index(of: IndexName.aclPolicies),
      tables.index(of: IndexName.aclRoles), tables.index(of: IndexName.aclInNamespaces))
  }

  /// Whether a token's permissions may have changed since an earlier `accessIndex`. False if `earlier` is 0, which
  /// means unknown.
  package func permissions(of token: String, mayDifferSince earlier: UInt64) -> Bool {
    guard earlier > 0, earlier < accessIndex else { return false }
    if let row = aclTokenRow(secret: Self.secret(in: token)) {
      return permissions(of: row.value, mayDifferSince: earlier)
    }
    return [IndexName.aclRoles, IndexName.aclPolicies, IndexName.aclInNamespaces].contains {
      tables.index(of: $0) > earlier
    }
  }

  /// Whether the permissions of a token in this state may have changed since an earlier `accessIndex`.
  func permissions(of token: ACLToken, mayDifferSince earlier: UInt64) -> Bool {
    let ofPartition = tables.in(token.scope.defaultNamespace)
    let lastOfDefaults = max(ofPartition.index(of: IndexName.aclRoles), ofPartition.index(of: IndexName.aclPolicies))
    if tables.record(of: token.scope)?.modifyIndex ?? 0 > earlier
      || (hasDefaults(token.scope) && lastOfDefaults > earlier)
    {
      return true
    }
    let tables = tables.in(token.scope)
    // A missing role or policy may have been deleted by the last change to its table.
    let lastOfRoles = tables.index(of: IndexName.aclRoles)
    let lastOfPolicies = tables.index(of: IndexName.aclPolicies)
    let roles = token.roles.map { tables.aclRoles[.of($0.id)]?.value }
    let policies = (token.policyLinks + roles.flatMap { $0?.policyLinks ?? [] }).map {
      tables.aclPolicies[.of($0.id)]?.value
    }
    return token.modifyIndex > earlier
      || roles.contains { $0?.modifyIndex ?? lastOfRoles > earlier }
      || policies.contains { $0?.modifyIndex ?? lastOfPolicies > earlier }
  }

  private static func secret(in token: String) -> Secret { token.isEmpty ? ACLToken.anonymousSecret : Secret(token) }
}

extension WatchPoint {
  /// The token that a secret resolves to.
  static func aclToken(_ secret: Secret) -> Self { .part(tokenTopic, name: secret.revealed) }
  static func aclPolicy(_ id: String) -> Self { .part(policyTopic, name: id.folded) }
  static func aclRole(_ id: String) -> Self { .part(roleTopic, name: id.folded) }

  private static let tokenTopic = WatchTopic { old, new, secret, _ in
    let key = Schemas.secretKey(Secret(secret))
    let index = Schemas.ACLTokenIndex.secret
    return old.aclTokens.index(index).value(key) !== new.aclTokens.index(index).value(key)
      || old.namespaceRecords[exact: old.scope.description] !== new.namespaceRecords[exact: new.scope.description]
      || old.isWritable(old.scope) != new.isWritable(new.scope)
  }
  private static let policyTopic = WatchTopic { old, new, id, _ in
    old.aclPolicies[.of(id)] !== new.aclPolicies[.of(id)]
  }
  private static let roleTopic = WatchTopic { old, new, id, _ in old.aclRoles[.of(id)] !== new.aclRoles[.of(id)] }
}
