import ConsulClient
import Logging
import Model

/// Maintains the auth method with which pods log in, and the binding rules that give them service identities.
struct AuthMethodSetup: Sendable {
  let writer: AccessWriter
  /// The prefix of the names of the chart's objects.
  let chartPrefix: String
  /// Those whose pods get the identity of a service; empty for all.
  let namespaces: [String]
  /// The address at which the servers reach the API server.
  let host: String
  let api: KubernetesAPI

  private var mirror: NamespaceMirror? { writer.placement.mirror }
  private var discoveryPolicy: String { NamespaceMirror.discoveryPolicy(beside: writer.methodName) }
  private var isController: String { AccessWriter.selector(account: "\(chartPrefix)-controller", in: api.namespace) }
  private static let isGateway = "serviceaccount.name matches \"^\(GatewayDefinition.accountPrefix)\""

  /// - Parameter controllerPolicy: nil if the controller has a token of its own.
  func apply(controllerPolicy: String?) async throws {
    if mirror != nil {
      try await writer.policy(
        named: discoveryPolicy, writer.inAllNamespaces(AccessWriter.readNodes + AccessWriter.readServices))
    }
    try await writeMethod()
    let controller = controllerPolicy.map {
      [writer.rule("The Kubernetes controller", if: isController, binds: "policy", $0)]
    }
    try await writer.write(
      podRules + (controller ?? []), over: writer.client.acl.bindingRules(authMethod: writer.methodName))
  }

  private func writeMethod() async throws {
    // Kubernetes fills this Secret with a token that does not expire.
    let reviewer = try await KubernetesSecret(name: "\(chartPrefix)-auth-method", api: api).values()
    if reviewer.isEmpty {
      throw ObjectProblem("the Secret \(chartPrefix)-auth-method has no token; apply the manifests again")
    }
    let acl = writer.client.acl
    let present = try await acl.authMethod(writer.methodName)
    var method = present ?? ACLAuthMethod()
    method.name = writer.methodName
    method.type = "kubernetes"
    var config = Dynamic(texts: [
      "Host": host, "CACert": reviewer["ca.crt", default: ""], "ServiceAccountJWT": reviewer["token", default: ""],
    ])
    method.namespaceRules = []
    if let mirror {
      config.set("MapNamespaces", true)
      config.set("ConsulNamespacePrefix", .string(mirror.prefix))
      method.namespaceRules = [isController, Self.isGateway].map { selector in
        var rule = ACLNamespaceRule()
        rule.selector = selector
        rule.bindNamespace = Scope.defaultName
        return rule
      }
    }
    method.config = DynamicMap(config.object ?? DynamicObject())
    if method == present { return }
    writer.logger.info("writing the auth method", metadata: ["name": "\(method.name)"])
    _ = present == nil ? try await acl.create(method) : try await acl.update(method)
  }

  private var podRules: [ACLBindingRule] {
    var isService = "serviceaccount.name != \"default\" and serviceaccount.name != \"consul\""
    if !namespaces.isEmpty {
      isService += " and (\(namespaces.map { "serviceaccount.namespace == \($0.goQuoted)" }.joined(separator: " or ")))"
    }
    for denied in writer.placement.deniedNamespaces {
      // No namespace has an empty name, so the rule then matches nothing. It is still written, because it has to
      // replace an earlier rule.
      isService += " and serviceaccount.namespace " + (denied == "*" ? "== \"\"" : "!= \(denied.goQuoted)")
    }
    // The identity of a service may not write its own intentions, which would keep the controller from writing those of `*`.
    isService += " and not (\(isController))"
    // A gateway cannot log in before it has its own rule, so it never gets a token that lacks its policy.
    isService += " and not (\(Self.isGateway))"
    let services = writer.rule(
      "A pod is the service with the name of its service account", if: isService, binds: "service",
      "${serviceaccount.name}")
    guard mirror?.prefix == "" else { return [services] }
    // Use a binding rule, because a default policy of the default namespace would also apply to the anonymous token.
    let discovery = writer.rule(
      "A pod of the default namespace discovers the services of the others",
      if: isService + " and serviceaccount.namespace == \"default\"", binds: "policy", discoveryPolicy)
    return [services, discovery]
  }
}
