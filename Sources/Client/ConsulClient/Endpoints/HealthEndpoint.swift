public import Model

/// `/v1/health`
public struct HealthEndpoint: Sendable {
  let client: ConsulClient

  /// The instances of a service that have all of `tags`; by default only those whose checks all pass. With `inMesh`, whatever
  /// accepts the mesh's mutual TLS for the service: its sidecars, and its native instances.
  public func instances(
    of service: String, tags: [String] = [], onlyPassing: Bool = true, inMesh: Bool = false,
    _ options: QueryOptions = QueryOptions()
  ) async throws -> Answer<[Consul.Instance]> {
    var request = APIRequest("GET", "/v1/health/\(inMesh ? "connect" : "service")/\(service)", options)
    for tag in tags { request.add("tag", tag) }
    if onlyPassing { request.add("passing", "1") }
    return try await client.read(request)
  }

  /// Returns the instances of several services in one query, ordered by service. Nil selects all services. Consul
  /// servers do not support this query.
  public func instances(
    ofServices names: [String]?, onlyPassing: Bool = true, _ options: QueryOptions = QueryOptions()
  ) async throws -> Answer<[Consul.Instance]> {
    var request = APIRequest("GET", "/v1/health/services", options)
    // For an empty list, send an empty name, which the agent rejects. Sending no name would select all services.
    for name in names?.isEmpty == true ? [""] : names ?? [] { request.add("service", name) }
    if onlyPassing { request.add("passing", "1") }
    return try await client.read(request)
  }

  public func checks(ofService name: String, _ options: QueryOptions = QueryOptions()) async throws -> Answer<
    [Consul.HealthCheck]
  > {
    try await client.read(APIRequest("GET", "/v1/health/checks/" + name, options))
  }

  public func checks(onNode name: String, _ options: QueryOptions = QueryOptions()) async throws -> Answer<
    [Consul.HealthCheck]
  > {
    try await client.read(APIRequest("GET", "/v1/health/node/" + name, options))
  }

  /// The checks of the datacenter that have a status; with nil, all.
  public func checks(in status: Consul.CheckStatus?, _ options: QueryOptions = QueryOptions()) async throws -> Answer<
    [Consul.HealthCheck]
  > {
    try await client.read(APIRequest("GET", "/v1/health/state/" + (status?.rawValue ?? "any"), options))
  }
}

extension ConsulClient {
  public var health: HealthEndpoint { HealthEndpoint(client: self) }
}
