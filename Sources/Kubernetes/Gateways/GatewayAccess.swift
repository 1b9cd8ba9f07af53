import Basics
import ConsulClient
import Model

/// Gives each gateway of a group a policy, and a binding rule that matches only its service account.
struct GatewayAccess {
  /// The prefix of the binding rules' descriptions. It is used to find the rules of gateways that no longer exist.
  private let group: String
  private let writer: AccessWriter
  /// The rules of the policies that were last written, by the descriptions of their binding rules.
  private var written: [String: String] = [:]
  private var readAt: ContinuousClock.Instant?

  init(group: String, _ writer: AccessWriter) {
    self.group = group + " "
    self.writer = writer
  }

  /// - Parameter gateways: each with the object that defines it, unless the chart does.
  mutating func reconcile(_ gateways: [(GatewayDefinition, ObjectReference?)], _ round: Round) async throws {
    let acl = writer.client.acl
    let wanted = Set(gateways.map { description(of: $0.0) })
    if readAt.map({ $0.duration(to: .now) >= .seconds(30) }) ?? true || !wanted.isSuperset(of: written.keys) {
      var isClean = true
      for rule in try await acl.bindingRules(authMethod: writer.methodName)
      where rule.description.hasPrefix(group) && !wanted.contains(rule.description) {
        let outcome = try await round.attempt("delete the policy \(rule.bindName)", for: nil) {
          // Delete the policy first, because the binding rule is the only record of it.
          if let policy = try await acl.policy(name: rule.bindName) { try await acl.deletePolicy(policy.id) }
          try await acl.deleteBindingRule(rule.id)
        }
        if outcome.failure != nil { isClean = false }
      }
      written = [:]
      readAt = isClean ? .now : nil
    }
    var present: [ACLBindingRule]?
    for (gateway, object) in gateways {
      try await round.attempt("write the policy of the gateway \(gateway.name)", for: object) {
        try await write(gateway, over: &present)
      }
    }
  }

  /// - Parameter present: the binding rules, which are read when the first gateway needs them.
  private mutating func write(_ gateway: GatewayDefinition, over present: inout [ACLBindingRule]?) async throws {
    let description = description(of: gateway)
    let policy = try await rules(of: gateway)
    if written[description] == policy { return }
    if present == nil { present = try await writer.client.acl.bindingRules(authMethod: writer.methodName) }
    let name = "\(writer.placement.prefix)-k8s-gateway-\(Identifier.derived(from: description).suffix(12))"
    let selector = AccessWriter.selector(account: gateway.account, in: gateway.namespace)
    try await writer.policy(named: name, policy)
    try await writer.write([writer.rule(description, if: selector, binds: "policy", name)], over: present ?? [])
    written[description] = policy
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
