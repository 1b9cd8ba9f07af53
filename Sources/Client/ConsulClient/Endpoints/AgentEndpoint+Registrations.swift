public import Model

/// The agent's own services and checks.
extension AgentEndpoint {
  /// Registers an instance, or replaces the one with its id, including its checks.
  public func register(_ service: Consul.ServiceDefinition) async throws {
    var request = APIRequest("PUT", "/v1/agent/service/register", body: Array(service.json.utf8))
    request.add("replace-existing-checks", "true")
    try await client.perform(request)
  }

  /// Registers a check of an instance, or without one, of the node.
  public func register(_ check: Consul.Check, id: String, service: String = "") async throws {
    var definition = CheckDefinition()
    definition.id = id
    definition.serviceID = service
    definition.type = check
    if check.name.isEmpty { definition.type.name = id }
    try await client.perform(APIRequest("PUT", "/v1/agent/check/register", body: Array(definition.json.utf8)))
  }

  public func deregister(check id: String) async throws {
    try await client.perform(APIRequest("PUT", "/v1/agent/check/deregister/" + id))
  }

  /// Sets the status of a TTL check and resets its TTL.
  public func update(check id: String, to status: Consul.CheckStatus, output: String = "") async throws {
    let body: Dynamic = ["Status": .string(status.rawValue), "Output": .string(output)]
    try await client.perform(APIRequest("PUT", "/v1/agent/check/update/" + id, body: body.body))
  }

  /// The agent's instances by id.
  public func services(_ options: QueryOptions = QueryOptions()) async throws -> [String: Consul.Service] {
    try await client.read(APIRequest("GET", "/v1/agent/services", options)).value
  }

  /// The agent's checks by id.
  public func healthChecks(_ options: QueryOptions = QueryOptions()) async throws -> [String: Consul.HealthCheck] {
    try await client.read(APIRequest("GET", "/v1/agent/checks", options)).value
  }
}
