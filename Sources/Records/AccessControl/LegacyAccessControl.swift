// What older releases left behind. It may forbid something, so none of it is passed over: it becomes policies.

extension ACLToken {
  /// Puts a policy in the place of the token's own rules.
  ///
  /// - Returns: the policy, which the token names from now on; nil for a token without such rules.
  public mutating func replaceOwnRules() -> ACLPolicy? {
    if ownRules.isEmpty { return nil }
    var policy = ACLPolicy()
    policy.id = Identifier.derived(from: "rules of token \(accessorID)")
    policy.name = "legacy-token-\(accessorID)"
    policy.description = "The rules that this token had of its own"
    policy.rules = LegacyRules.translated(ownRules)
    policy.hash = policy.contentHash
    (policy.createIndex, policy.modifyIndex) = (createIndex, modifyIndex)
    ownRules = ""
    policies.removeAll { $0.id == policy.id }
    policies.append(ACLLink(id: policy.id, name: policy.name))
    hash = contentHash
    return policy
  }

  /// Stands in for an accessor: a cluster that was upgraded to 1.4 took some minutes to give all tokens one. It tells nothing
  /// of the secret.
  public var substituteAccessor: String { Identifier.derived(from: "token \(createIndex) \(description)") }
}

extension ACLPolicy {
  /// Brings rules in the syntax of older releases into that of today.
  public mutating func translateRules() {
    if syntax == 0 { return }
    rules = LegacyRules.translated(rules)
    syntax = 0
    hash = contentHash
  }
}

/// A token as archives of releases before 1.4 have it.
public struct LegacyACL: Record {
  /// The secret.
  public var id = Secret()
  public var name = ""
  /// `management` for one that may do everything, otherwise `client`.
  public var type = ""
  public var rules = ""
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<LegacyACL>("structs.ACL") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Type", \.type)
    $0.field("Rules", \.rules)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }

  public var token: ACLToken {
    var token = ACLToken()
    token.secretID = id
    token.description = name
    (token.createIndex, token.modifyIndex) = (createIndex, modifyIndex)
    if id == ACLToken.anonymousSecret { token.accessorID = ACLToken.anonymousAccessor }
    if type == "management" {
      token.policies = [ACLLink(id: ACLPolicy.managementID, name: "global-management")]
    } else {
      token.ownRules = rules
    }
    return token
  }
}

/// A change of such a token by the legacy ACL API (`/v1/acl/create`, `update`, `clone` and `destroy`), as Consul logs it up to 1.10.
public struct LegacyACLRequest: Record {
  public enum Operation: String, Sendable { case set, delete }

  public var datacenter = ""
  public var op = ""
  public var acl = LegacyACL()
  public var token = ""

  public init() {}

  public static let schema = Schema<LegacyACLRequest>("structs.ACLRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Op", \.op)
    $0.field("ACL", \.acl)
    $0.field("Token", \.token)
  }
}
