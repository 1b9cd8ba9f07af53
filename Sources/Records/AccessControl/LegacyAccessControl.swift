// ACL data from older releases. It may contain deny rules, so none of it is skipped: it is converted to policies.

extension ACLToken {
  /// Moves the token's embedded rules into a policy.
  ///
  /// - Returns: the policy, which the token now links to; nil if the token has no embedded rules.
  public mutating func replaceOwnRules() -> ACLPolicy? {
    if ownRules.isEmpty { return nil }
    var policy = ACLPolicy()
    policy.id = Identifier.derived(from: "rules of token \(accessorID)")
    policy.name = "legacy-token-\(accessorID)"
    policy.description = "The rules that this token had of its own"
    policy.rules = LegacyRules.translated(ownRules)
    policy.hash = policy.contentHash
    policy.createIndex = createIndex
    policy.modifyIndex = modifyIndex
    ownRules = ""
    policies.removeAll { $0.id == policy.id }
    policies.append(ACLLink(id: policy.id, name: policy.name))
    hash = contentHash
    return policy
  }

  /// An accessor for a token that has none: after an upgrade to 1.4, a cluster took some minutes to assign them all. It
  /// reveals nothing about the secret.
  public var substituteAccessor: String { Identifier.derived(from: "token \(createIndex) \(description)") }
}

extension ACLPolicy {
  /// Converts rules from the legacy syntax to the current one.
  public mutating func translateRules() {
    if syntax == 0 { return }
    rules = LegacyRules.translated(rules)
    syntax = 0
    hash = contentHash
  }
}

/// A token in a snapshot of a release before 1.4.
public struct LegacyACL: Record {
  /// The secret.
  public var id = Secret()
  public var name = ""
  /// `management` for unrestricted access, otherwise `client`.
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
    token.createIndex = createIndex
    token.modifyIndex = modifyIndex
    if id == ACLToken.anonymousSecret { token.accessorID = ACLToken.anonymousAccessor }
    if type == "management" {
      token.policies = [ACLLink(id: ACLPolicy.managementID, name: "global-management")]
    } else {
      token.ownRules = rules
    }
    return token
  }
}

/// A change made through the legacy ACL API (`/v1/acl/create`, `update`, `clone` and `destroy`), as Consul writes it to
/// the Raft log up to 1.10.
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
