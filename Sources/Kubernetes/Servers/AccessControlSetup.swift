import ConsulClient
import Model

/// The secrets of the tokens that servers are configured with; empty without ACLs.
struct ServerTokens: Sendable {
  var management = ""
  var agent = ""
  var dns = ""
  /// The token for the client agents on the nodes; empty if there are no such agents.
  var client = ""
  /// The token for secondary datacenters; empty unless it was requested.
  var replication = ""
}

/// Creates the policies and tokens of the servers and the controller, and the auth method.
struct AccessControlSetup: Sendable {
  let method: AuthMethodSetup
  let tokens: ServerTokens
  /// The prefix of the servers' node names.
  let nodePrefix: String

  private var writer: AccessWriter { method.writer }
  private var client: ConsulClient { writer.client }

  func apply() async throws {
    let agent = try await policy(
      "server", "node_prefix \(nodePrefix.goQuoted) { policy = \"write\" }\n" + AccessWriter.readServices)
    try await token(tokens.agent, "Agent token of the servers", agent.id)
    let dns = try await policy("dns", writer.discovery + "query_prefix \"\" { policy = \"read\" }\n")
    try await token(tokens.dns, "DNS token of the servers", dns.id)
    if !tokens.client.isEmpty {
      // The agents have the names of the cluster's nodes, which share no prefix.
      let nodes = try await policy("client", "node_prefix \"\" { policy = \"write\" }\n")
      try await token(tokens.client, "Agent and DNS token of the client agents", nodes.id, dns.id)
    }
    if !tokens.replication.isEmpty {
      // Replicating tokens requires `acl = "write"`, with which the token could give itself every other permission
      // anyway.
      try await token(tokens.replication, "Token of the secondary datacenters", ACLPolicy.managementID)
    }
    let controller = try await policy("controller", Self.controllerRules + writer.inAllNamespaces(Self.namespaceRules))
    try await method.apply(controllerPolicy: controller.name)
  }

  /// Deleting the tokens of pods takes `acl = "write"`.
  private static let controllerRules = """
    acl = "write"
    mesh = "write"
    peering = "write"
    key_prefix "\(ClusterClaim.folder)" { policy = "write" }
    session_prefix "" { policy = "write" }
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

  private func policy(_ purpose: String, _ rules: String) async throws -> ACLPolicy {
    try await writer.policy(named: "\(writer.placement.prefix)-k8s-\(purpose)", rules)
  }

  private func token(_ secret: String, _ description: String, _ policyIDs: String...) async throws {
    var probe = APIRequest("GET", "/v1/acl/token/self")
    probe.token = secret
    if try await client.perform(probe, orStatus: 403).status == 200 { return }
    var token = ACLToken()
    token.secretID = Secret(secret)
    token.description = description
    token.policies = policyIDs.map { ACLLink(id: $0) }
    _ = try await client.acl.create(token)
  }

}
