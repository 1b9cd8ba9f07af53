/// A reference from a token or role to a policy or role. The id is authoritative; the name may change.
public struct ACLLink: Record, Hashable {
  public var id = ""
  public var name = ""

  public init() {}
  public init(id: String, name: String = "") {
    self.id = id
    self.name = name
  }

  public static let schema = Schema<ACLLink>("structs.ACLLink") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
  }
}

/// Grants the permissions that a service instance and its sidecar need.
public struct ACLServiceIdentity: Record, Hashable {
  public var serviceName = ""
  /// The datacenters in which it applies; empty for all.
  public var datacenters: [String] = []

  public init() {}

  public static let schema = Schema<ACLServiceIdentity>("structs.ACLServiceIdentity") {
    $0.field("ServiceName", \.serviceName)
    $0.field("Datacenters", \.datacenters, .omitEmpty)
  }
}

/// Grants the permissions that a node needs to register itself.
public struct ACLNodeIdentity: Record, Hashable {
  public var nodeName = ""
  public var datacenter = ""

  public init() {}

  public static let schema = Schema<ACLNodeIdentity>("structs.ACLNodeIdentity") {
    $0.field("NodeName", \.nodeName)
    $0.field("Datacenter", \.datacenter)
  }
}

/// A policy template and its variables.
public struct ACLTemplatedPolicy: Record, Hashable {
  public var templateID = ""
  /// `builtin/service` and the like, or the name of a policy that is a template.
  public var templateName = ""
  public var templateVariables: ACLTemplatedPolicyVariables?
  /// The datacenters in which it applies; empty for all.
  public var datacenters: [String] = []

  public init() {}

  public static let schema = Schema<ACLTemplatedPolicy>("structs.ACLTemplatedPolicy") {
    $0.field("TemplateID", \.templateID, .omitEmpty)
    $0.field("TemplateName", \.templateName)
    $0.field("TemplateVariables", \.templateVariables, .omitEmpty)
    $0.field("Datacenters", \.datacenters, .omitEmpty)
  }
}

/// The variables of a policy template.
public struct ACLTemplatedPolicyVariables: Record, Hashable {
  public var name = ""

  public init() {}
  public init(name: String) { self.name = name }

  public static let schema = Schema<ACLTemplatedPolicyVariables>("structs.ACLTemplatedPolicyVariables") {
    $0.field("name", \.name, .omitEmpty, wireName: "Name")
  }
}
