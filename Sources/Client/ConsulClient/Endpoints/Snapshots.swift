import Model

/// `/v1/snapshot`: snapshots of a datacenter's state.
public struct Snapshots: Sendable {
  let client: ConsulClient

  /// Streams the archive.
  public func save(_ options: QueryOptions = QueryOptions()) async throws -> BodyStream {
    try await client.stream(APIRequest("GET", "/v1/snapshot", options))
  }

  /// Replaces the state with that in the archive.
  public func restore(_ archive: [UInt8], _ options: QueryOptions = QueryOptions()) async throws {
    try await client.perform(APIRequest("PUT", "/v1/snapshot", options, body: archive))
  }
}

extension ConsulClient {
  public var snapshots: Snapshots { Snapshots(client: self) }
}
