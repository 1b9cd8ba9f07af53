import Model
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI

/// Tokens, policies, roles, auth methods and binding rules.
package enum ACLSubject: Subject {
  package static let commands: [any LogCommand.Type] = [AccessControlCommand.self]
  package static let queries: [any ReadQuery.Type] = [
    TokenRead.self, TokenList.self, TokenBatchRead.self, PolicyRead.self, PolicyList.self, PolicyBatchRead.self,
    PolicyResolve.self, RoleRead.self, RoleList.self, RoleBatchRead.self, RoleResolve.self, AuthMethodRead.self,
    AuthMethodList.self, BindingRuleRead.self, BindingRuleList.self,
  ]
  package static let writes: [any WriteRequest.Type] = [
    ACLBootstrap.self, TokenSet.self, TokenClone.self, TokenDelete.self, TokenRecord.self, PolicySet.self,
    PolicyDelete.self, RoleSet.self, RoleDelete.self, AuthMethodSet.self, AuthMethodDelete.self, BindingRuleSet.self,
    BindingRuleDelete.self, Login.self, Logout.self, OIDCAuthURL.self, OIDCCallback.self,
  ]
  package static let endpoints = Endpoints.accessControl

  package static let snapshotSections = [
    SnapshotSection(SnapshotRecord.aclToken, of: ACLToken.self, feature: .aclTokens, indexes: [IndexName.aclTokens]) {
      tables, writer in
      try writer.add(rows: tables.aclTokens.rows.values)
      if tables.aclTokens.rows.values.contains(where: \.value.isDisabled) { writer.keepFromOtherPrograms() }
    } restore: { record, transaction in
      transaction.store(record)
    }
    .withFeatures(ofRecord: \ACLToken.features) { Set($0.aclTokens.rows.values.lazy.flatMap(\.value.features)) }
    .namespaced,
    SnapshotSection(SnapshotRecord.aclPolicy, of: ACLPolicy.self, feature: .aclTokens, indexes: [IndexName.aclPolicies])
    { tables, writer in
      try writer.add(rows: tables.aclPolicies.rows.values)
      if tables.aclPolicies.rows.values.contains(where: { !$0.value.features.isEmpty }) {
        writer.keepFromOtherPrograms()
      }
    } restore: { record, transaction in
      transaction.store(record)
    }
    .withFeatures(ofRecord: \ACLPolicy.features) { Set($0.aclPolicies.rows.values.lazy.flatMap(\.value.features)) }
    .namespaced,
    SnapshotSection(SnapshotRecord.aclRole, of: ACLRole.self, feature: .aclRoles, indexes: [IndexName.aclRoles]) {
      tables, writer in
      try writer.add(rows: tables.aclRoles.rows.values)
    } restore: { record, transaction in
      transaction.store(record)
    }.namespaced,
    SnapshotSection(
      SnapshotRecord.aclBindingRule, of: ACLBindingRule.self, feature: .aclRoles, indexes: [IndexName.aclBindingRules]
    ) { tables, writer in
      try writer.add(rows: tables.aclBindingRules.rows.values)
    } restore: { record, transaction in
      transaction.store(record)
    }.namespaced,
    SnapshotSection(
      SnapshotRecord.aclAuthMethod, of: ACLAuthMethod.self, feature: .aclRoles, indexes: [IndexName.aclAuthMethods]
    ) { tables, writer in
      try writer.add(rows: tables.aclAuthMethods.rows.values)
    } restore: { record, transaction in
      transaction.store(record)
    }.namespaced,
    SnapshotSection(SnapshotRecord.legacyACL, of: LegacyACL.self, feature: nil) { _, _ in
    } restore: { token, transaction in
      try transaction.restore(token)
    },
    SnapshotSection(SnapshotRecord.legacyBootstrap, feature: .aclTokens, indexes: []) { _, _ in
    } read: { reader, transaction in
      // The content is ignored: a new bootstrap requires a bootstrap reset in any case.
      try reader.skip()
      transaction.bumpIndex(IndexName.aclBootstrap)
      return true
    },
  ]

  package static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {
    while limit > 0, let token = transaction.tables.aclTokens.rows.first {
      transaction.deleteToken(token.value.accessorID)
      limit -= 1
    }
  }

  /// In the default namespace, `ACLLeaderTasks` runs the replicator.
  package static func addNamespaceTasks(to leader: inout LeaderContext) {
    if !leader.scope.isDefault, leader.scope.isDefaultPartition, leader.components[AccessControlSettings.self] != nil,
      let replicator = Replicator(leader)
    {
      leader.add(replicator)
    }
  }

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    let proposals = leader.proposals
    let replicator = Replicator(leader)
    let settings = leader.components[AccessControlSettings.self]
    leader.add(
      ACLLeaderTasks(
        settings, replicator: replicator, store: leader.store, loop: leader.loop, proposals: proposals,
        now: leader.wallClock))
  }
}

extension SnapshotRecord {
  static let aclToken: UInt8 = 17
  static let aclPolicy: UInt8 = 19
  static let aclRole: UInt8 = 23
  static let aclBindingRule: UInt8 = 25
  static let aclAuthMethod: UInt8 = 27
  /// Tokens of releases before 1.4, and whether the bootstrap was done. Never written: they are converted to current tokens and
  /// an index.
  static let legacyACL: UInt8 = 4
  static let legacyBootstrap: UInt8 = 11
}

extension StateTransaction {
  /// Converts a token of a release before 1.4.
  fileprivate mutating func restore(_ legacy: LegacyACL) throws(SnapshotError) {
    if legacy.id.isEmpty {
      throw .inconsistent(
        "the snapshot has an ACL of a release before 1.4 without an ID: restore it with Consul 1.4 to 1.10, wait until "
          + "\"consul acl token list\" shows an accessor for each token, and save another one there")
    }
    store(legacy.token)
  }
}
