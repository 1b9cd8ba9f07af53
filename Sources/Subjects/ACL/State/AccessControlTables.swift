import Model
import ProconsulStore

extension Tables {
  var aclTokens: Table<Row<ACLToken>> {
    _read { yield self[Schemas.aclTokens] }
    _modify { yield &self[Schemas.aclTokens] }
  }

  /// A second table of the tokens of all non-default namespaces, because a request carries only a secret and no
  /// namespace.
  var namespaceTokens: Table<Row<ACLToken>> {
    _read { yield self[shared: Schemas.namespaceTokens] }
    _modify { yield &self[shared: Schemas.namespaceTokens] }
  }

  var aclPolicies: Table<Row<ACLPolicy>> {
    _read { yield self[Schemas.aclPolicies] }
    _modify { yield &self[Schemas.aclPolicies] }
  }

  var aclRoles: Table<Row<ACLRole>> {
    _read { yield self[Schemas.aclRoles] }
    _modify { yield &self[Schemas.aclRoles] }
  }

  var aclBindingRules: Table<Row<ACLBindingRule>> {
    _read { yield self[Schemas.aclBindingRules] }
    _modify { yield &self[Schemas.aclBindingRules] }
  }

  var aclAuthMethods: Table<Row<ACLAuthMethod>> {
    _read { yield self[Schemas.aclAuthMethods] }
    _modify { yield &self[Schemas.aclAuthMethods] }
  }
}

extension Schemas {
  enum ACLTokenIndex {
    /// By the hash of the secret, so that lookup times reveal nothing about secrets.
    static let secret = 0
    static let policy = 1
    static let role = 2
    static let authMethod = 3
    /// Only tokens that expire, by expiration time.
    static let expiration = 4
  }
  static let aclTokens = TableKey<Row<ACLToken>>(
    primary: { .of($0.value.accessorID) },
    indexes: [
      .init { [secretKey($0.value.secretID)] },
      .init { token in token.value.policyLinks.map { .of($0.id, token.value.accessorID) } },
      .init { token in token.value.roles.map { .of($0.id, token.value.accessorID) } },
      .init { $0.value.authMethod.isEmpty ? [] : [.of($0.value.authMethod, $0.value.accessorID)] },
      .init { token in token.value.expirationTime.map { [timeKey($0) + Key.of(token.value.accessorID)] } ?? [] },
    ])

  static func secretKey(_ secret: Secret) -> Key { BLAKE2b.digest(secret.revealed) }

  enum NamespaceTokenIndex {
    static let secret = 0
    /// Indexes tokens by partition and auth method. It covers only tokens from an auth method in their partition's
    /// default namespace.
    static let authMethod = 1
    static let expiration = 2
  }

  /// Each key ends with the namespace, because a secondary datacenter may receive a token before the deletion of
  /// another token with the same secret.
  static let namespaceTokens = TableKey<Row<ACLToken>>(
    primary: { $0.value.datacenterKey },
    indexes: [
      .init { [secretKey($0.value.secretID) + $0.value.datacenterKey] },
      .init {
        $0.value.authMethodNamespace.isEmpty
          ? [] : [Key.of($0.value.scope.partition, $0.value.authMethod, closed: true) + $0.value.datacenterKey]
      },
      .init { token in token.value.expirationTime.map { [timeKey($0) + token.value.datacenterKey] } ?? [] },
    ])

  /// Preserves the order of times after year 1.
  static func timeKey(_ time: Timestamp) -> Key {
    let seconds = UInt64(clamping: time.seconds)
    let nanoseconds = UInt32(clamping: time.nanoseconds)
    return withUnsafeBytes(of: seconds.bigEndian, Array.init) + withUnsafeBytes(of: nanoseconds.bigEndian, Array.init)
  }

  enum ACLNameIndex { static let name = 0 }
  static let aclPolicies = TableKey<Row<ACLPolicy>>(
    primary: { .of($0.value.id) }, indexes: [.init { [.of($0.value.name)] }])

  enum ACLRoleIndex {
    static let name = 0
    static let policy = 1
  }
  static let aclRoles = TableKey<Row<ACLRole>>(
    primary: { .of($0.value.id) },
    indexes: [
      .init { [.of($0.value.name)] },
      .init { role in role.value.policyLinks.map { .of($0.id, role.value.id) } },
    ])

  enum ACLBindingRuleIndex { static let authMethod = 0 }
  static let aclBindingRules = TableKey<Row<ACLBindingRule>>(
    primary: { .of($0.value.id) }, indexes: [.init { [.of($0.value.authMethod, $0.value.id)] }])

  static let aclAuthMethods = TableKey<Row<ACLAuthMethod>>(primary: { .of($0.value.name) })
}

extension IndexName {
  static let aclTokens = "acl-tokens"
  package static let aclPolicies = "acl-policies"
  static let aclRoles = "acl-roles"
  static let aclBindingRules = "acl-binding-rules"
  static let aclAuthMethods = "acl-auth-methods"
  /// The index of the last change to a token, policy or role in a non-default namespace, or to the defaults of any
  /// namespace.
  static let aclInNamespaces = "acl-in-namespaces"
  /// The index of the ACL bootstrap, which a bootstrap reset must specify.
  static let aclBootstrap = "acl-token-bootstrap"
}

extension ACLToken {
  fileprivate var datacenterKey: Key { .of(accessorID, scope.description) }

  /// The namespace of the token's auth method.
  var authMethodScope: Scope { authMethodNamespace.isEmpty ? scope : scope.with(namespace: authMethodNamespace) }
}
