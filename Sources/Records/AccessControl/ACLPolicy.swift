/// A named set of ACL rules.
public struct ACLPolicy: Record {
  public static let managementID = "00000000-0000-0000-0000-000000000001"
  public static let readOnlyID = "00000000-0000-0000-0000-000000000002"

  public var id = ""
  public var name = ""
  public var description = ""
  /// The source text, in HCL or JSON.
  public var rules = ""
  /// The datacenters in which it applies; empty for all.
  public var datacenters: [String] = []
  /// The version of the rule syntax. Only older releases use a value other than 0; see `translateRules`.
  public var syntax = 0
  /// Whether the `namespace` blocks in the rules take effect. False for a policy that was stored before namespaces were
  /// enabled.
  package var appliesNamespaceBlocks = false
  /// Whether the `_glob` rules take effect. False for a policy from an earlier release, which stored them as unknown
  /// keywords.
  package var appliesGlobs = false
  /// Whether the policy is a template. `{{.Name}}` in its rules is then substituted for each token or role that links
  /// to it as a templated policy.
  public var isTemplate = false
  public var hash = Bytes()
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  /// The digest of the policy's content.
  public var contentHash: Bytes {
    var hash = BLAKE2b()
    for text in [name, description, rules] + datacenters { hash.update(text) }
    if appliesNamespaceBlocks { hash.update("namespace blocks") }
    if appliesGlobs { hash.update("globs") }
    if isTemplate { hash.update("template") }
    return Bytes(hash.digest())
  }

  /// Whether every cluster has this policy.
  public var isBuiltin: Bool { id == Self.managementID || id == Self.readOnlyID }

  public static let schema = Schema<ACLPolicy>("structs.ACLPolicy") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Description", \.description)
    $0.field("Rules", \.rules)
    $0.field("Datacenters", \.datacenters, .omitEmpty)
    $0.field("Template", \.isTemplate, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Globs", \.appliesGlobs, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("Syntax", \.syntax, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("NamespaceBlocks", \.appliesNamespaceBlocks, [.onlyOnWire, .optIn])
    $0.field("Hash", \.hash)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// A policy in a list response, without its rules.
public struct ACLPolicyListStub: Record {
  public var id = ""
  public var name = ""
  public var description = ""
  public var datacenters: [String] = []
  public var isTemplate = false
  public var hash = Bytes()
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}
  public init(_ policy: ACLPolicy) {
    id = policy.id
    name = policy.name
    description = policy.description
    datacenters = policy.datacenters
    isTemplate = policy.isTemplate
    hash = policy.hash
    scope = policy.scope
    createIndex = policy.createIndex
    modifyIndex = policy.modifyIndex
  }

  public static let schema = Schema<ACLPolicyListStub>("structs.ACLPolicyListStub") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Description", \.description)
    $0.field("Datacenters", \.datacenters, .nullWhenEmpty)
    $0.field("Template", \.isTemplate, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Hash", \.hash)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// A named set of policies and identities that tokens can share.
public struct ACLRole: Record {
  public var id = ""
  public var name = ""
  public var description = ""
  public var policies: [ACLLink] = []
  public var serviceIdentities: [ACLServiceIdentity] = []
  public var nodeIdentities: [ACLNodeIdentity] = []
  public var templatedPolicies: [ACLTemplatedPolicy] = []
  public var hash = Bytes()
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  /// The digest of the role's content.
  public var contentHash: Bytes {
    var hash = BLAKE2b()
    hash.update(name)
    hash.update(description)
    for link in policies { hash.update(link.id) }
    hash.update(serviceIdentities, nodeIdentities, templatedPolicies)
    return Bytes(hash.digest())
  }

  public static let schema = Schema<ACLRole>("structs.ACLRole") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Description", \.description)
    $0.field("Policies", \.policies, .omitEmpty)
    $0.field("ServiceIdentities", \.serviceIdentities, .omitEmpty)
    $0.field("NodeIdentities", \.nodeIdentities, .omitEmpty)
    $0.field("TemplatedPolicies", \.templatedPolicies, .omitEmpty)
    $0.field("Hash", \.hash)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}
