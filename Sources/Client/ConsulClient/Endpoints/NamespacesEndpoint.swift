public import Model

/// `/v1/namespace`. Agents have it only with `tenancy.enabled`.
///
/// The other calls work in the namespace of `ClientConfiguration.namespace` or `QueryOptions.namespace`, or else in that of
/// the token.
public struct NamespacesEndpoint: Sendable {
  let client: ConsulClient

  /// Those in which the token has any permission, by name.
  public func list(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[Consul.Namespace]> {
    try await client.read(APIRequest("GET", "/v1/namespaces", options))
  }

  /// Nil if it does not exist, or if the token has no permission in it.
  public func read(_ name: String, _ options: QueryOptions = QueryOptions()) async throws -> Consul.Namespace? {
    let response = try await client.perform(APIRequest("GET", "/v1/namespace/" + name, options), orStatus: 404)
    if response.status == 200 { return try Consul.Namespace(from: try response.json(), DecodingContext(.api)) }
    // An agent without namespaces does not have the route.
    guard response.header("X-Consul-Index") != nil else {
      throw ClientError.unexpectedStatus(code: 404, body: response.text.trimmed)
    }
    return nil
  }

  /// Creates a namespace, or replaces the record of the one with this name. A nil `budget` keeps the one in force.
  @discardableResult public func write(_ namespace: Consul.Namespace) async throws -> Consul.Namespace {
    let request = APIRequest("PUT", "/v1/namespace/" + namespace.name, body: Array(namespace.json.utf8))
    return try Consul.Namespace(from: try await client.perform(request).json(), DecodingContext(.api))
  }

  /// Deletes a namespace with all that it holds. A large one is emptied in the background, and has `deletedAt` until then.
  public func delete(_ name: String) async throws {
    try await client.perform(APIRequest("DELETE", "/v1/namespace/" + name))
  }
}

extension ConsulClient {
  public var namespaces: NamespacesEndpoint { NamespacesEndpoint(client: self) }
}
