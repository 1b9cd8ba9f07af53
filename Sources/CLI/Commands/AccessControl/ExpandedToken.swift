import Model

/// Formats a token with everything that determines its permissions, layer by layer.
struct ExpandedTokenText {
  private let token: ACLToken
  private let policies: [ACLPolicy]
  private let roles: [ACLRole]
  private let json: Dynamic

  init(_ json: Dynamic) throws(DecodingError) {
    self.json = json
    token = try ACLToken(from: json, DecodingContext(.api))
    policies = try [ACLPolicy](from: json["ExpandedPolicies"] ?? .null, DecodingContext(.api))
    roles = try [ACLRole](from: json["ExpandedRoles"] ?? .null, DecodingContext(.api))
  }

  private func text(_ name: String) -> String { json[name]?.string ?? "" }

  func text(showsMeta: Bool) -> String {
    var lines = ACLFormat.head(token, showsMeta: showsMeta)
    lines += section("Policies", token.policies, indent: "")
    lines += identities(token.serviceIdentities, token.nodeIdentities, token.templatedPolicies, indent: "")
    if !roles.isEmpty { lines.append("Roles:") }
    for role in roles {
      lines += ["\tRole Name: \(role.name)", "\t\tID: \(role.id)", "\t\tDescription: \(role.description)"]
      lines += section("Policies", role.policies, indent: "\t\t")
      lines += identities(role.serviceIdentities, role.nodeIdentities, role.templatedPolicies, indent: "\t\t")
    }
    lines += ["=== End of Authorizer Layer 0: Token ==="]
    lines += [
      "=== Start of Authorizer Layer 2: Agent Configuration Defaults (Inherited) ===",
      "Description: These come from the configuration of the agent below, so another agent may decide differently",
      "Resolved By Agent: \"\(text("ResolvedByAgent"))\"", "",
      "Default Policy: \(text("AgentACLDefaultPolicy"))",
      "\tDescription: Decides requests that none of the rules above match (acl.default_policy)",
      "", "Down Policy: \(text("AgentACLDownPolicy"))",
      "\tDescription: Decides requests while the servers that hold the token are unreachable (acl.down_policy)",
      "",
    ]
    return Lines.block(lines)
  }

  private func section(_ title: String, _ links: [ACLLink], indent: String) -> [String] {
    if links.isEmpty { return [] }
    return ["\(indent)\(title):"]
      + links.flatMap { link in
        policies.first { $0.id == link.id }.map { policy in show(policy, "Policy Name: \(policy.name)", indent) } ?? []
      }
  }

  private func show(_ policy: ACLPolicy, _ title: String, _ indent: String) -> [String] {
    var lines = ["\(indent)\t\(title)"]
    lines += ["\(indent)\t\tID: \(policy.id)", "\(indent)\t\tDescription: \(policy.description)"]
    if !policy.datacenters.isEmpty {
      lines.append("\(indent)\t\tDatacenters: \(policy.datacenters.joined(separator: ", "))")
    }
    lines.append("\(indent)\t\tRules:")
    lines += policy.rules.split(separator: "\n", omittingEmptySubsequences: false).map { "\(indent)\t\t\t\($0)" }
    return lines + [""]
  }

  private func identities(
    _ services: [ACLServiceIdentity], _ nodes: [ACLNodeIdentity], _ templates: [ACLTemplatedPolicy], indent: String
  ) -> [String] {
    var lines: [String] = []
    if !services.isEmpty { lines.append("\(indent)Service Identities:") }
    for identity in services {
      lines.append(
        "\(indent)\tName: \(identity.serviceName) (Datacenters: \(ACLFormat.datacenters(identity.datacenters)))")
    }
    if !nodes.isEmpty { lines.append("\(indent)Node Identities:") }
    for identity in nodes { lines.append("\(indent)\tName: \(identity.nodeName) (Datacenter: \(identity.datacenter))") }
    if !templates.isEmpty { lines.append("\(indent)Templated Policies:") }
    for template in templates {
      lines.append("\(indent)\t\(template.templateName) (Datacenters: \(ACLFormat.datacenters(template.datacenters)))")
    }
    return lines
  }
}
