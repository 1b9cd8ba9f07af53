public import Model

/// `/v1/namespace` and `/v1/partition`. Agents offer these routes only with `tenancy.enabled`.
///
/// All other endpoints use the namespace and partition from `ClientConfiguration` or `QueryOptions`. If those name
/// none, the token's namespace and partition apply.
public struct TenantsEndpoint<Tenant: TenantRecord>: Sendable {
  private let client: ConsulClient

  package init(client: ConsulClient) { self.client = client }

  /// Lists the namespaces or partitions in which the token has any permission, sorted by name.
  public func list(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[Tenant]> {
    try await client.read(APIRequest("GET", "/v1/\(Tenant.kind)s", options))
  }

  /// Returns a namespace or partition; nil if it does not exist or the token has no permission in it.
  public func read(_ name: String, _ options: QueryOptions = QueryOptions()) async throws -> Tenant? {
    let response = try await client.perform(APIRequest("GET", "/v1/\(Tenant.kind)/" + name, options), orStatus: 404)
    if response.status == 200 { return try Tenant(from: try response.json(), DecodingContext(.api)) }
    // An agent without tenancy does not have the route.
    guard response.header("X-Consul-Index") != nil else {
      throw ClientError.unexpectedStatus(code: 404, body: response.text.trimmed)
    }
    return nil
  }

  /// Creates a namespace or partition, or updates the one with this name. If `budget` is nil, the current quota stays.
  @discardableResult public func write(_ tenant: Tenant) async throws -> Tenant {
    let request = APIRequest("PUT", "/v1/\(Tenant.kind)/" + tenant.name, body: Array(tenant.json.utf8))
    return try Tenant(from: try await client.perform(request).json(), DecodingContext(.api))
  }

  /// Deletes a namespace or partition and all its contents. The servers empty a large one in the background; until they
  /// finish, its record has `deletedAt` set.
  public func delete(_ name: String) async throws {
    try await client.perform(APIRequest("DELETE", "/v1/\(Tenant.kind)/" + name))
  }
}

public typealias NamespacesEndpoint = TenantsEndpoint<Consul.Namespace>
public typealias PartitionsEndpoint = TenantsEndpoint<Consul.Partition>

extension ConsulClient {
  public var namespaces: NamespacesEndpoint { NamespacesEndpoint(client: self) }
  public var partitions: PartitionsEndpoint { PartitionsEndpoint(client: self) }
}
