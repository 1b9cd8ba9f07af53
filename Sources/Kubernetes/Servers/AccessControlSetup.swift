import ConsulClient
import Logging
import Model

/// The secrets of the tokens that servers are configured with; empty without ACLs.
struct ServerTokens: Sendable {
  var management = ""
  var agent = ""
  var dns = ""
}

/// Creates the policies, tokens, auth method and binding rules that the installation needs, and keeps them as they
/// are here. Further binding rules stay.
struct AccessControlSetup: Sendable {
  let prefix: String
  /// Those whose pods get the identity of a service; empty for all.
  let namespaces: [String]
  /// What precedes the names of mirrored namespaces; nil if none are mirrored.
  let mirrorPrefix: String?
  let tokens: ServerTokens
  let api: KubernetesAPI
  let client: ConsulClient
  let logger: Logger

  private var methodName: String { "\(prefix)-k8s-auth-method" }
  private var discoveryPolicy: String { NamespaceMirror.discoveryPolicy(beside: methodName) }
  private var isController: String {
    "serviceaccount.namespace == \(api.namespace.goQuoted) and serviceaccount.name == \"\(prefix)-controller\""
  }

  /// Only the companion of the leader acts, so that nothing is created twice.
  func maintain() async {
    var appliedAt: ContinuousClock.Instant?
    await RetryLoop("set up access control", logger).run(pause: .seconds(1)) {
      if let appliedAt, appliedAt.duration(to: .now) < .seconds(60) { return }
      guard try await client.agent.describe().member("Stats").member("consul").text("leader") == "true" else { return }
      try await apply()
      appliedAt = .now
    }
  }

  private func apply() async throws {
    let agent = try await policy(
      "server", "node_prefix \"\(prefix)-server-\" { policy = \"write\" }\n" + Self.readServices)
    try await token(tokens.agent, "Agent token of the servers", agent)
    let dns = try await policy(
      "dns",
      Self.readNodes + Self.readServices + inAllNamespaces(Self.readNodes + Self.readServices)
        + "query_prefix \"\" { policy = \"read\" }\n")
    try await token(tokens.dns, "DNS token of the servers", dns)
    let controller = try await policy("controller", Self.controllerRules + inAllNamespaces(Self.namespaceRules))
    if mirrorPrefix != nil {
      _ = try await policy(named: discoveryPolicy, inAllNamespaces(Self.readNodes + Self.readServices))
    }
    try await authMethod()
    let present = try await client.acl.bindingRules(authMethod: methodName)
    for var rule in bindingRules(controllerPolicy: controller.name) {
      let known = present.first { $0.description == rule.description }
      if known?.selector == rule.selector { continue }
      rule.id = known?.id ?? ""
      if known == nil { _ = try await client.acl.create(rule) } else { _ = try await client.acl.update(rule) }
    }
  }

  private static let readNodes = "node_prefix \"\" { policy = \"read\" }\n"
  private static let readServices = "service_prefix \"\" { policy = \"read\" }\n"
  /// Deleting the tokens of pods takes `acl = "write"`.
  private static let controllerRules = """
    acl = "write"
    mesh = "write"
    node_prefix "" { policy = "write" }
    service_prefix "" {
      policy     = "write"
      intentions = "write"
    }

    """

  /// The controller's rules in mirrored namespaces, which it also creates.
  private static let namespaceRules = """
    policy = "write"
    acl    = "write"
    node_prefix "" { policy = "read" }
    service_prefix "" {
      policy     = "write"
      intentions = "write"
    }

    """

  private func inAllNamespaces(_ rules: String) -> String {
    if mirrorPrefix == nil { return "" }
    return "namespace_prefix \"\" {\n" + rules.split(separator: "\n").map { "  \($0)\n" }.joined() + "}\n"
  }

  private func policy(_ purpose: String, _ rules: String) async throws -> ACLPolicy {
    try await policy(named: "\(prefix)-k8s-\(purpose)", rules)
  }

  private func policy(named name: String, _ rules: String) async throws -> ACLPolicy {
    var policy = try await client.acl.policy(name: name) ?? ACLPolicy()
    if policy.rules == rules { return policy }
    policy.name = name
    policy.description = "Maintained by the Kubernetes installation"
    policy.rules = rules
    logger.info("writing a policy", metadata: ["name": "\(name)"])
    return policy.id.isEmpty ? try await client.acl.create(policy) : try await client.acl.update(policy)
  }

  private func token(_ secret: String, _ description: String, _ policy: ACLPolicy) async throws {
    var probe = APIRequest("GET", "/v1/acl/token/self")
    probe.token = secret
    if try await client.perform(probe, orStatus: 403).status == 200 { return }
    var token = ACLToken()
    token.secretID = Secret(secret)
    token.description = description
    token.policies = [ACLLink(id: policy.id)]
    _ = try await client.acl.create(token)
  }

  private func authMethod() async throws {
    // Kubernetes fills this Secret with a token that does not expire.
    let reviewer = try await KubernetesSecret(name: "\(prefix)-auth-method", api: api).values()
    if reviewer.isEmpty {
      throw ObjectProblem("the Secret \(prefix)-auth-method has no token; apply the manifests again")
    }
    let settings: [String: String] = [
      "Host": api.url, "CACert": reviewer["ca.crt", default: ""], "ServiceAccountJWT": reviewer["token", default: ""],
    ]
    let present = try await client.acl.authMethod(methodName)
    var method = present ?? ACLAuthMethod()
    method.name = methodName
    method.type = "kubernetes"
    var config = Dynamic(texts: settings)
    method.namespaceRules = []
    if let mirrorPrefix {
      config.set("MapNamespaces", true)
      config.set("ConsulNamespacePrefix", .string(mirrorPrefix))
      var rule = ACLNamespaceRule()
      rule.selector = isController
      rule.bindNamespace = Scope.defaultName
      method.namespaceRules = [rule]
    }
    method.config = DynamicMap(config.object ?? DynamicObject())
    if method == present { return }
    logger.info("writing the auth method", metadata: ["name": "\(methodName)"])
    _ = present == nil ? try await client.acl.create(method) : try await client.acl.update(method)
  }

  private func bindingRules(controllerPolicy: String) -> [ACLBindingRule] {
    var services = ACLBindingRule()
    services.authMethod = methodName
    var controller = services
    services.description = "A pod is the service with the name of its service account"
    services.selector = "serviceaccount.name != \"default\" and serviceaccount.name != \"consul\""
    if !namespaces.isEmpty {
      services.selector +=
        " and (\(namespaces.map { "serviceaccount.namespace == \($0.goQuoted)" }.joined(separator: " or ")))"
    }
    services.bindType = "service"
    services.bindName = "${serviceaccount.name}"
    controller.description = "The Kubernetes controller"
    controller.selector = isController
    // The identity of a service may not write its own intentions, which would keep the controller from writing those of `*`.
    services.selector += " and not (\(controller.selector))"
    controller.bindType = "policy"
    controller.bindName = controllerPolicy
    guard mirrorPrefix == "" else { return [services, controller] }
    // As a default policy of the default namespace, it would be the anonymous token's too.
    var discovery = services
    discovery.description = "A pod of the default namespace discovers the services of the others"
    discovery.selector += " and serviceaccount.namespace == \"default\""
    discovery.bindType = "policy"
    discovery.bindName = discoveryPolicy
    return [services, controller, discovery]
  }
}
