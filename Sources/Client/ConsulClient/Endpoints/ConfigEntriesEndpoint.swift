public import Model

/// `/v1/config`: config entries.
public struct ConfigEntriesEndpoint: Sendable {
  let client: ConsulClient

  /// One config entry.
  /// - Throws: `ClientError.unexpectedStatus` with 404 if it does not exist.
  public func read(
    _ kind: String, _ name: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> ConfigEntry {
    let request = APIRequest("GET", "/v1/config/\(kind)/\(name)", options)
    return try ConfigEntry(answer: try await client.perform(request).json())
  }

  /// The config entries of a kind.
  public func list(_ kind: String, _ options: QueryOptions = QueryOptions()) async throws -> [ConfigEntry] {
    try await client.perform(APIRequest("GET", "/v1/config/\(kind)", options)).list()
      .map { try ConfigEntry(answer: $0) }
  }

  /// Creates an entry, or replaces the one with the same kind and name.
  /// - Parameter index: write only if this is the current modify index, 0 if the entry must not exist; nil to write always.
  /// - Returns: whether the entry was written.
  public func write(_ entry: ConfigEntry, ifIndex index: UInt64? = nil) async throws -> Bool {
    var request = APIRequest("PUT", "/v1/config", body: Array(entry.record.json.utf8))
    if let index { request.add("cas", String(index)) }
    return try await client.perform(request).isTrue
  }

  /// The exported services with their consumer peers.
  public func sharedServices(
    _ options: QueryOptions = QueryOptions()
  ) async throws -> [(name: String, peers: [String])] {
    try await client.perform(APIRequest("GET", "/v1/exported-services", options)).list().map {
      (name: try $0.text("Service"), peers: try ($0["Consumers"] ?? .null).texts("Peers"))
    }
  }

  /// Deletes an entry, if it exists.
  /// - Parameter index: delete only if this is the current modify index; nil to delete always.
  /// - Returns: false if the index did not match.
  public func delete(_ kind: String, _ name: String, ifIndex index: UInt64? = nil) async throws -> Bool {
    var request = APIRequest("DELETE", "/v1/config/\(kind)/\(name)")
    guard let index else {
      try await client.perform(request)
      return true
    }
    request.add("cas", String(index))
    return try await client.perform(request).isTrue
  }
}

extension ConfigEntry {
  /// Decodes an entry with its create and modify index.
  fileprivate init(answer: Dynamic) throws {
    try self.init(from: answer, DecodingContext(.api))
    record.common.hash = try answer.number("Hash")
    record.common.createIndex = try answer.number("CreateIndex")
    record.common.modifyIndex = try answer.number("ModifyIndex")
  }
}

extension ConsulClient {
  public var configEntries: ConfigEntriesEndpoint { ConfigEntriesEndpoint(client: self) }
}
