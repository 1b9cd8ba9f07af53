import Basics
import ConsulClient
import Model

/// Output formats of the ACL commands.
enum ACLFormat: Sendable {
  case pretty, json

  static let flag = ReportFormat.flag
  static let meta = Flag.bool("meta", "Also show the content hash and the create and modify indexes.")

  init(_ invocation: Invocation) throws {
    self = try ReportFormat.isJSON(named: invocation[Self.flag]) ? .json : .pretty
  }

  /// Prints a value in the selected format.
  func print(_ json: @autoclosure () -> Dynamic, _ text: @autoclosure () -> String, _ console: Console) {
    switch self {
    case .pretty: console.out(text())
    case .json: console.out(json().prettyText)
    }
  }

  /// In Go's time format.
  static func time(_ time: Timestamp) -> String {
    let text = time.description.replacing("T", with: " ").replacing("Z", with: "")
    return text + " +0000 UTC"
  }

  // MARK: shared fields

  private static func identities(
    _ services: [ACLServiceIdentity], _ nodes: [ACLNodeIdentity], _ templates: [ACLTemplatedPolicy], indent: String = ""
  ) -> [String] {
    var lines: [String] = []
    if !services.isEmpty { lines.append("\(indent)Service Identities:") }
    for identity in services {
      lines.append("\(indent)   \(identity.serviceName) (Datacenters: \(datacenters(identity.datacenters)))")
    }
    if !nodes.isEmpty { lines.append("\(indent)Node Identities:") }
    for identity in nodes { lines.append("\(indent)   \(identity.nodeName) (Datacenter: \(identity.datacenter))") }
    if !templates.isEmpty { lines.append("\(indent)Templated Policies:") }
    for template in templates {
      lines.append("\(indent)   \(template.templateName)")
      if let name = template.templateVariables?.name, !name.isEmpty { lines.append("\(indent)      Name: \(name)") }
      lines.append("\(indent)      Datacenters: \(datacenters(template.datacenters))")
    }
    return lines
  }

  /// The Partition and Namespace lines of a record; empty in the default namespace of the default partition.
  static func namespace(_ scope: Scope, indent: String = "", width: Int = 14) -> [String] {
    let names =
      (scope.isDefaultPartition ? [] : [("Partition:", scope.partition)])
      + (scope.isDefault ? [] : [("Namespace:", scope.namespace)])
    return names.map { indent + $0 + String(repeating: " ", count: width - 10) + $1 }
  }

  static func datacenters(_ names: [String]) -> String { names.isEmpty ? "all" : names.joined(separator: ", ") }

  private static func links(_ title: String, _ links: [ACLLink], indent: String = "") -> [String] {
    links.isEmpty ? [] : ["\(indent)\(title):"] + links.map { "\(indent)   \($0.id) - \($0.name)" }
  }

  // MARK: policies

  static func text(_ policy: ACLPolicy, showsMeta: Bool) -> String {
    var lines = [
      "ID:           \(policy.id)", "Name:         \(policy.name)", "Description:  \(policy.description)",
      "Datacenters:  \(policy.datacenters.joined(separator: ", "))",
    ]
    lines.insert(contentsOf: namespace(policy.scope), at: 2)
    if policy.isTemplate { lines.append("Template:     true") }
    if showsMeta { lines += meta(policy.hash, policy.createIndex, policy.modifyIndex) }
    return Lines.block(lines) + "Rules:\n" + policy.rules
  }

  private static func meta(_ hash: Bytes, _ create: UInt64, _ modify: UInt64, indent: String = "") -> [String] {
    [
      "\(indent)Hash:         \(Hexadecimal.text(hash.bytes))", "\(indent)Create Index: \(create)",
      "\(indent)Modify Index: \(modify)",
    ]
  }

  static func text(_ policies: [ACLPolicyListStub], showsMeta: Bool) -> String {
    Lines.block(
      policies.flatMap { policy in
        var lines = [
          "\(policy.name):", "   ID:           \(policy.id)", "   Description:  \(policy.description)",
          "   Datacenters:  \(policy.datacenters.joined(separator: ", "))",
        ]
        lines.insert(contentsOf: namespace(policy.scope, indent: "   "), at: 2)
        if policy.isTemplate { lines.append("   Template:     true") }
        if showsMeta { lines += meta(policy.hash, policy.createIndex, policy.modifyIndex, indent: "   ") }
        return lines
      })
  }

  // MARK: roles

  static func text(_ role: ACLRole, showsMeta: Bool) -> String {
    var lines = ["ID:           \(role.id)", "Name:         \(role.name)", "Description:  \(role.description)"]
    lines.insert(contentsOf: namespace(role.scope), at: 2)
    if showsMeta { lines += meta(role.hash, role.createIndex, role.modifyIndex) }
    lines += links("Policies", role.policies)
    lines += identities(role.serviceIdentities, role.nodeIdentities, role.templatedPolicies)
    return Lines.block(lines)
  }

  static func text(_ roles: [ACLRole], showsMeta: Bool) -> String {
    Lines.block(
      roles.flatMap { role in
        var lines = ["\(role.name):", "   ID:           \(role.id)", "   Description:  \(role.description)"]
        lines.insert(contentsOf: namespace(role.scope, indent: "   "), at: 2)
        if showsMeta { lines += meta(role.hash, role.createIndex, role.modifyIndex, indent: "   ") }
        lines += links("Policies", role.policies, indent: "   ")
        lines += identities(role.serviceIdentities, role.nodeIdentities, role.templatedPolicies, indent: "   ")
        return lines
      })
  }

  // MARK: tokens

  static func text(_ token: ACLToken, showsMeta: Bool) -> String {
    var lines = head(token, showsMeta: showsMeta)
    lines += links("Policies", token.policies) + links("Roles", token.roles)
    lines += identities(token.serviceIdentities, token.nodeIdentities, token.templatedPolicies)
    return Lines.block(lines)
  }

  static func head(_ token: ACLToken, showsMeta: Bool) -> [String] {
    var lines = [
      "AccessorID:       \(token.accessorID)", "SecretID:         \(token.secretID.revealed)",
      "Description:      \(token.description)", "Local:            \(token.local)",
    ]
    lines.insert(contentsOf: namespace(token.scope, width: 18), at: 2)
    if !token.name.isEmpty { lines.append("Name:             \(token.name)") }
    if !token.authMethod.isEmpty {
      lines.append("Auth Method:      \(token.authMethod) (Namespace: \(token.authMethodNamespace))")
    }
    lines.append("Create Time:      \(time(token.createTime))")
    if token.isDisabled { lines.append("Disabled:         true") }
    if let recording = token.recording { lines.append("Recorded Since:   \(time(recording.since))") }
    if let end = token.expirationTime { lines.append("Expiration Time:  \(time(end))") }
    if showsMeta {
      lines += [
        "Hash:             \(Hexadecimal.text(token.hash.bytes))", "Create Index:     \(token.createIndex)",
        "Modify Index:     \(token.modifyIndex)",
      ]
    }
    return lines
  }

  static func text(_ tokens: [ACLToken], showsMeta: Bool) -> String {
    tokens.map { text($0, showsMeta: showsMeta) }.joined(separator: "\n")
  }

  // MARK: JSON

  static func json(_ value: some Record) -> Dynamic {
    guard var object = (try? Dynamic(json: Array(value.json.utf8)))?.object else { return .null }
    if value is ACLPolicy, object["Datacenters"] == nil { object["Datacenters"] = .null }
    if let templates = object["TemplatedPolicies"]?.array {
      object["TemplatedPolicies"] = .array(templates.map(shownTemplate))
    }
    return .object(object)
  }

  /// Only the fields that users specify.
  private static func shownTemplate(_ template: Dynamic) -> Dynamic {
    guard var object = template.object else { return template }
    object["TemplateID"] = nil
    if let name = object["TemplateVariables"]?["name"] { object["TemplateVariables"] = ["Name": name] }
    return .object(object)
  }

  static func json(_ values: [some Record]) -> Dynamic { .array(values.map { json($0) }) }
}
