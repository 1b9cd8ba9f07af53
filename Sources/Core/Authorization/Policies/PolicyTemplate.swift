import Basics
import Model

/// A policy template: either built in, or a stored policy that is marked as a template.
package struct PolicyTemplate: Sendable {
  package let id: String
  /// Such as `builtin/service`.
  package let name: String
  package let description: String
  /// `{{.Name}}` is the variable.
  package let template: String
  /// Whether a name is required.
  package let needsName: Bool
  /// The stored policy; nil for a built-in template.
  private(set) var stored: ACLPolicy?

  package static let variable = "{{.Name}}"

  /// The JSON schema of the variables; "" for a template without variables.
  package var schema: String { needsName ? Self.nameSchema : "" }

  private static let nameSchema =
    "{\n\t\"type\": \"object\",\n\t\"properties\": {\n"
    + "\t\t\"name\": { \"type\": \"string\", \"$ref\": \"#/definitions/min-length-one\" }\n"
    + "\t},\n\t\"required\": [\"name\"],\n\t\"definitions\": {\n"
    + "\t\t\"min-length-one\": {\n\t\t\t\t\"type\": \"string\",\n\t\t\t\t\"minLength\": 1\n\t\t}\n\t}\n}"

  /// The rules for these variables.
  package func render(_ variables: ACLTemplatedPolicyVariables?) -> String {
    template.replacing(Self.variable, with: variables?.name ?? "")
  }

  /// The synthetic policy for these variables.
  package func policy(_ variables: ACLTemplatedPolicyVariables?, datacenters: [String]) -> ACLPolicy {
    if var policy = stored {
      policy.id += ":\(variables?.name ?? "")"
      policy.name += ":\(variables?.name ?? "")"
      policy.rules = render(variables)
      policy.isTemplate = false
      policy.datacenters = datacenters
      policy.hash = policy.contentHash
      return policy
    }
    let rules = render(variables)
    var policy = ACLPolicy()
    policy.id = Hexadecimal.text(rules.utf8) + Self.idSuffix
    policy.name = "synthetic-policy-" + policy.id
    policy.description = MatchedPhrase.Stored.syntheticPolicy(template: name)
    policy.rules = rules
    policy.datacenters = datacenters
    policy.hash = policy.contentHash
    return policy
  }

  fileprivate func isSource(of policy: ACLPolicy) -> Bool {
    policy.id.hasSuffix(Self.idSuffix) && policy.description == MatchedPhrase.Stored.syntheticPolicy(template: name)
  }

  /// The offset basis of FNV-128a, the suffix of such policies' ids.
  private static let idSuffix = "6c62272e07bb014262b821756295c58d"

  // MARK: Templates

  package static func named(_ name: String) -> PolicyTemplate? { all.first { $0.name == name } }
  package static func identified(_ id: String) -> PolicyTemplate? { all.first { $0.id == id } }

  private static func id(_ number: Int) -> String { "00000000-0000-0000-0000-00000000000\(number)" }

  package static let service = PolicyTemplate(
    id: id(3), name: "builtin/service",
    description: "For a service: registers it and its sidecar proxy, and reads all services and nodes.",
    template: "\nservice \"{{.Name}}\" {\n\tpolicy = \"write\"\n}\n"
      + "service \"{{.Name}}-sidecar-proxy\" {\n\tpolicy = \"write\"\n}\n"
      + "service_prefix \"\" {\n\tpolicy = \"read\"\n}\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}",
    needsName: true)

  package static let node = PolicyTemplate(
    id: id(4), name: "builtin/node",
    description: "For an agent: registers its node, and reads all services.",
    template: "\nnode \"{{.Name}}\" {\n\tpolicy = \"write\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}",
    needsName: true)

  package static let dns = PolicyTemplate(
    id: id(5), name: "builtin/dns",
    description: "For the DNS token: reads all nodes, services and prepared queries.",
    template: "\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}\n"
      + "query_prefix \"\" {\n\tpolicy = \"read\"\n}",
    needsName: false)

  package static let nomadServer = PolicyTemplate(
    id: id(6), name: "builtin/nomad-server",
    description: "For Nomad servers: manages ACLs and all services, and reads agents and nodes.",
    template: "\nacl = \"write\"\nagent_prefix \"\" {\n  policy = \"read\"\n}\n"
      + "node_prefix \"\" {\n  policy = \"read\"\n}\n"
      + "service_prefix \"\" {\n  policy = \"write\"\n}",
    needsName: false)

  package static let apiGateway = PolicyTemplate(
    id: id(8), name: "builtin/api-gateway",
    description: "For an API gateway: registers it, and reads the mesh configuration, nodes and services.",
    template: "mesh = \"read\"\nnode_prefix \"\" {\n\tpolicy = \"read\"\n}\n"
      + "service_prefix \"\" {\n\tpolicy = \"read\"\n}\n"
      + "service \"{{.Name}}\" {\n\tpolicy = \"write\"\n}",
    needsName: true)

  package static let nomadClient = PolicyTemplate(
    id: id(9), name: "builtin/nomad-client",
    description: "For Nomad clients: registers any service, and reads agents, nodes and keys.",
    template: "agent_prefix \"\" {\n  policy = \"read\"\n}\nnode_prefix \"\" {\n  policy = \"read\"\n}\n"
      + "service_prefix \"\" {\n  policy = \"write\"\n}\nkey_prefix \"\" {\n  policy = \"read\"\n}",
    needsName: false)

  package static let all = [service, node, dns, nomadServer, apiGateway, nomadClient]
}

extension PolicyTemplate {
  /// Returns nil if the policy is not a template.
  package init?(_ policy: ACLPolicy) {
    guard policy.isTemplate else { return nil }
    self.init(
      id: policy.id, name: policy.name, description: policy.description, template: policy.rules, needsName: true,
      stored: policy)
  }
}

extension ACLServiceIdentity {
  /// The synthetic policy of this identity.
  package var policy: ACLPolicy {
    PolicyTemplate.service.policy(ACLTemplatedPolicyVariables(name: serviceName), datacenters: datacenters)
  }
}

extension ACLNodeIdentity {
  package var policy: ACLPolicy {
    PolicyTemplate.node.policy(ACLTemplatedPolicyVariables(name: nodeName), datacenters: [datacenter])
  }
}

extension ACLTemplatedPolicy {
  /// Whether this link refers to a built-in template rather than a stored one.
  package var isBuiltin: Bool { PolicyTemplate.identified(templateID) != nil || templateName.hasPrefix("builtin/") }

  /// The policy that the template renders to; nil unless the template is built in.
  package var policy: ACLPolicy? {
    let template = PolicyTemplate.identified(templateID) ?? PolicyTemplate.named(templateName)
    return template?.policy(templateVariables, datacenters: datacenters)
  }
}

extension PolicySource {
  /// - Throws: if the policy's rules do not parse.
  package init(_ policy: ACLPolicy) throws(RuleError) {
    // The stored text of a built-in policy may be that of an older release, which lacks later resources.
    let text = policy.isBuiltin ? BuiltinPolicies.all.first { $0.id == policy.id }?.rules : nil
    let parsed = try PolicyRules(
      text ?? policy.rules, readsBlocks: policy.appliesNamespaceBlocks, readsGlobs: policy.appliesGlobs)
    self.init(id: policy.id, name: policy.name, rules: parsed.rules)
    blocks = parsed.blocks
    scope = policy.scope
    // Agents sync services and answer DNS queries for all namespaces.
    let seesAllServices = [PolicyTemplate.node, .dns].contains { $0.isSource(of: policy) }
    reach = policy.isBuiltin ? .everywhere : seesAllServices ? .servicesEverywhere : .ownNamespace
  }
}
