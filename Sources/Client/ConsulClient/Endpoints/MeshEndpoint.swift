public import Model

/// `/v1/connect`: the service mesh.
public struct MeshEndpoint: Sendable {
  let client: ConsulClient

  /// The CA configuration as a JSON object.
  public func authorityConfiguration(_ options: QueryOptions = QueryOptions()) async throws -> Dynamic {
    try await client.perform(APIRequest("GET", "/v1/connect/ca/configuration", options)).json()
  }

  public func setAuthorityConfiguration(_ configuration: Dynamic) async throws {
    try await client.perform(APIRequest("PUT", "/v1/connect/ca/configuration", body: configuration.body))
  }

  /// The root certificates, from the agent's cache.
  public func roots(_ options: QueryOptions = QueryOptions()) async throws -> Answer<Consul.Roots> {
    try await client.read(APIRequest("GET", "/v1/agent/connect/ca/roots", options))
  }

  /// The certificate of a service with its key. The agent renews it in time.
  public func leaf(for service: String, _ options: QueryOptions = QueryOptions()) async throws -> Answer<
    Consul.LeafCertificate
  > {
    try await client.read(APIRequest("GET", "/v1/agent/connect/ca/leaf/" + service, options))
  }

  /// Whether intentions allow the holder of a SPIFFE ID to connect to a service.
  public func authorize(_ identity: String, toCall service: String) async throws -> (isAllowed: Bool, reason: String) {
    let body: Dynamic = ["Target": .string(service), "ClientCertURI": .string(identity)]
    var request = APIRequest("POST", "/v1/agent/connect/authorize", body: body.body)
    request.timeout = .seconds(10)
    let answer = try await client.perform(request).json()
    return (try answer.flag("Authorized"), try answer.text("Reason"))
  }

  /// The CA root certificates as a JSON object.
  public func authorityRoots(_ options: QueryOptions = QueryOptions()) async throws -> Dynamic {
    try await client.perform(APIRequest("GET", "/v1/connect/ca/roots", options)).json()
  }

  /// The proxies that get their configuration from the agent, as JSON objects.
  public func connectedProxies(matching filter: String = "") async throws -> [Dynamic] {
    var options = QueryOptions()
    options.filter = filter
    return try await client.perform(APIRequest("GET", "/v1/agent/connect/proxies", options)).list()
  }

  /// The agent's services that match a filter expression, in the order of their ids.
  public func registrations(matching filter: String) async throws -> [NodeService] {
    var options = QueryOptions()
    options.filter = filter
    return try await client.perform(APIRequest("GET", "/v1/agent/services", options)).members()
      .sorted { bytewiseLess($0.key, $1.key) }.map { try $1.read($0) }
  }

  /// A proxy or gateway, merged with its central configuration.
  /// - Parameter node: its node in the catalog; empty for one that is registered at the agent.
  public func registration(
    of id: String, onNode node: String = ""
  ) async throws -> (service: NodeService, datacenter: String) {
    if node.isEmpty {
      let answer = try await client.perform(APIRequest("GET", "/v1/agent/service/" + id)).json()
      return (try answer.read(id), try answer.text("Datacenter"))
    }
    var options = QueryOptions()
    options.filter = "ID == \(id.goQuoted)"
    var request = APIRequest("GET", "/v1/catalog/node-services/" + node, options)
    request.add("merge-central-config")
    let answer = try await client.perform(request).json()
    guard let service = try answer.elements("Services").first else {
      throw ClientError.unexpectedStatus(code: 404, body: "unknown service ID: \(id) on node \(node)")
    }
    return (try service.read(id), try (answer["Node"] ?? .null).text("Datacenter"))
  }
}

extension ConsulClient {
  public var mesh: MeshEndpoint { MeshEndpoint(client: self) }
}
