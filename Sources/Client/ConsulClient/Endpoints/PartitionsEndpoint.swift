public import Model

/// `/v1/partition`. Agents have it only with `tenancy.enabled`.
///
/// The other calls work in the partition of `ClientConfiguration.partition` or `QueryOptions.partition`, or else in that of
/// the token.
public struct PartitionsEndpoint: Sendable {
  let client: ConsulClient

  /// Those in which the token has any permission, by name.
  public func list(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[Consul.Partition]> {
    try await client.read(APIRequest("GET", "/v1/partitions", options))
  }

  /// Nil if it does not exist, or if the token has no permission in it.
  public func read(_ name: String, _ options: QueryOptions = QueryOptions()) async throws -> Consul.Partition? {
    let response = try await client.perform(APIRequest("GET", "/v1/partition/" + name, options), orStatus: 404)
    if response.status == 200 { return try Consul.Partition(from: try response.json(), DecodingContext(.api)) }
    // An agent without partitions does not have the route.
    guard response.header("X-Consul-Index") != nil else {
      throw ClientError.unexpectedStatus(code: 404, body: response.text.trimmed)
    }
    return nil
  }

  /// Creates a partition, or replaces the record of the one with this name. A nil `budget` keeps the one in force.
  @discardableResult public func write(_ partition: Consul.Partition) async throws -> Consul.Partition {
    let request = APIRequest("PUT", "/v1/partition/" + partition.name, body: Array(partition.json.utf8))
    return try Consul.Partition(from: try await client.perform(request).json(), DecodingContext(.api))
  }

  /// Deletes a partition with all that it holds. A large one is emptied in the background, and has `deletedAt` until then.
  public func delete(_ name: String) async throws {
    try await client.perform(APIRequest("DELETE", "/v1/partition/" + name))
  }
}

extension ConsulClient {
  public var partitions: PartitionsEndpoint { PartitionsEndpoint(client: self) }
}
