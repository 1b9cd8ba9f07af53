import ConsulClient
import Logging
import Model

/// Keeps policies and binding rules in the state that the installation requires.
struct AccessWriter: Sendable {
  static let readNodes = "node_prefix \"\" { policy = \"read\" }\n"
  static let readServices = "service_prefix \"\" { policy = \"read\" }\n"

  let placement: Placement
  let client: ConsulClient
  let logger: Logger

  var methodName: String { placement.authMethod }

  /// Wraps rules so that they apply in all namespaces. Returns "" unless namespaces are mirrored.
  func inAllNamespaces(_ rules: String) -> String {
    if placement.mirror == nil { return "" }
    return "namespace_prefix \"\" {\n" + rules.split(separator: "\n").map { "  \($0)\n" }.joined() + "}\n"
  }

  /// The rules that allow discovering every service.
  var discovery: String { Self.readNodes + Self.readServices + inAllNamespaces(Self.readNodes + Self.readServices) }

  @discardableResult
  func policy(named name: String, _ rules: String) async throws -> ACLPolicy {
    var policy = try await client.acl.policy(name: name) ?? ACLPolicy()
    if policy.rules == rules { return policy }
    policy.name = name
    policy.description = "Maintained by the Kubernetes installation"
    policy.rules = rules
    logger.info("writing a policy", metadata: ["name": "\(name)"])
    return policy.id.isEmpty ? try await client.acl.create(policy) : try await client.acl.update(policy)
  }

  /// Writes binding rules, which are identified by their descriptions. Other rules are left unchanged.
  ///
  /// - Parameter present: the existing rules of the auth method.
  func write(_ rules: [ACLBindingRule], over present: [ACLBindingRule]) async throws {
    for var rule in rules {
      let known = present.first { $0.description == rule.description }
      if known?.selector == rule.selector, known?.bindName == rule.bindName { continue }
      rule.id = known?.id ?? ""
      if known == nil { _ = try await client.acl.create(rule) } else { _ = try await client.acl.update(rule) }
    }
  }

  func rule(_ description: String, if selector: String, binds type: String, _ name: String) -> ACLBindingRule {
    var rule = ACLBindingRule()
    rule.authMethod = methodName
    rule.description = description
    rule.selector = selector
    rule.bindType = type
    rule.bindName = name
    return rule
  }

  static func selector(account: String, in namespace: String) -> String {
    "serviceaccount.namespace == \(namespace.goQuoted) and serviceaccount.name == \(account.goQuoted)"
  }
}

extension Placement {
  package var authMethod: String { "\(prefix)-k8s-auth-method" }
}
