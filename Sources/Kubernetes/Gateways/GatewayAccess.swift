import Basics
import ConsulClient
import Model

/// Gives each gateway of a group a policy, and a binding rule that matches only its service account.
struct GatewayAccess {
  /// The prefix of the binding rules' descriptions. It is used to find the rules of gateways that no longer exist.
  private let group: String
  private let writer: AccessWriter
  /// The rules of the policies that were last written, by the descriptions of their binding rules.
  private var written: (policies: [String: String], at: ContinuousClock.Instant)?

  init(group: String, _ writer: AccessWriter) {
    self.group = group + " "
    self.writer = writer
  }

  mutating func reconcile(_ gateways: [GatewayDefinition]) async throws {
    var policies: [String: String] = [:]
    for gateway in gateways { policies[description(of: gateway)] = try await rules(of: gateway) }
    if let written, written.policies == policies, written.at.duration(to: .now) < .seconds(30) { return }
    let acl = writer.client.acl
    let present = try await acl.bindingRules(authMethod: writer.methodName)
    var rules: [ACLBindingRule] = []
    for gateway in gateways {
      let description = description(of: gateway)
      let name = "\(writer.placement.prefix)-k8s-gateway-\(Identifier.derived(from: description).suffix(12))"
      try await writer.policy(named: name, policies[description] ?? "")
      rules.append(
        writer.rule(
          description, if: AccessWriter.selector(account: gateway.account, in: gateway.namespace), binds: "policy", name
        ))
    }
    try await writer.write(rules, over: present)
    for rule in present where rule.description.hasPrefix(group) && policies[rule.description] == nil {
      // Delete the policy first, because the binding rule is the only record of it.
      if let policy = try await acl.policy(name: rule.bindName) { try await acl.deletePolicy(policy.id) }
      try await acl.deleteBindingRule(rule.id)
    }
    written = (policies, .now)
  }

  private func description(of gateway: GatewayDefinition) -> String {
    "\(group)\(gateway.namespace)/\(gateway.account)"
  }

  private func rules(of gateway: GatewayDefinition) async throws -> String {
    let common = Self.write(gateway.name) + writer.discovery
    switch gateway.kind {
    case ServiceKind.meshGateway: return common + "mesh = \"write\"\npeering = \"read\"\n"
    case ServiceKind.apiGateway: return common + "mesh = \"read\"\n"
    case ServiceKind.ingressGateway: return common
    default: return try await common + linkedServices(of: gateway).map(rules(forLinked:)).joined()
    }
  }

  private func linkedServices(of gateway: GatewayDefinition) async throws -> [LinkedService] {
    do {
      return try await writer.client.configEntries.read(TerminatingGateway.kind.rawValue, gateway.name).as(
        TerminatingGateway.self)?.services ?? []
    } catch let error as ClientError where error.isNotFound {
      return []
    }
  }

  /// A terminating gateway presents the certificates of the services behind it.
  private func rules(forLinked service: LinkedService) -> String {
    let rule = Self.write(service.name)
    if ["", Scope.defaultName].contains(service.namespace) { return rule }
    return (service.namespace == "*" ? "namespace_prefix \"\"" : "namespace \(service.namespace.goQuoted)")
      + " { \(rule)}\n"
  }

  private static func write(_ service: String) -> String {
    (service == "*" ? "service_prefix \"\"" : "service \(service.goQuoted)") + " { policy = \"write\" }\n"
  }
}
