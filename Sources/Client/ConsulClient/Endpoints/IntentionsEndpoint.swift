public import Model

/// `/v1/connect/intentions`
public struct IntentionsEndpoint: Sendable {
  let client: ConsulClient

  /// All intentions, in order of precedence.
  public func list(_ options: QueryOptions = QueryOptions()) async throws -> [Intention] {
    try await client.perform(APIRequest("GET", "/v1/connect/intentions", options)).list()
      .map { try Intention(from: $0, DecodingContext(.api)) }
  }

  /// The intention between two services; nil if there is none.
  public func read(
    source: String, destination: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> Intention? {
    try await read(ends("GET", source, destination, options))
  }

  /// The intention with this id; nil if there is none.
  public func read(id: String, _ options: QueryOptions = QueryOptions()) async throws -> Intention? {
    try await read(APIRequest("GET", "/v1/connect/intentions/\(id)", options))
  }

  private func read(_ request: APIRequest) async throws -> Intention? {
    do {
      return try Intention(from: try await client.perform(request).json(), DecodingContext(.api))
    } catch ClientError.unexpectedStatus(404, _) {
      return nil
    }
  }

  /// Creates an intention, or replaces the one with the same source and destination.
  public func upsert(_ intention: Intention) async throws {
    var request = ends("PUT", intention.source.label, intention.destination.label)
    request.body = Array(intention.json.utf8)
    try await client.perform(request)
  }

  /// Creates an intention with an id (legacy API).
  /// - Returns: the id.
  public func create(_ intention: Intention) async throws -> String {
    let request = APIRequest("POST", "/v1/connect/intentions", body: Array(intention.json.utf8))
    return try await client.perform(request).json().text("ID")
  }

  /// Updates an intention by id (legacy API).
  public func update(_ intention: Intention) async throws {
    let path = "/v1/connect/intentions/\(intention.id)"
    try await client.perform(APIRequest("PUT", path, body: Array(intention.json.utf8)))
  }

  public func delete(source: String, destination: String) async throws {
    try await client.perform(ends("DELETE", source, destination))
  }

  public func delete(id: String) async throws {
    try await client.perform(APIRequest("DELETE", "/v1/connect/intentions/\(id)"))
  }

  /// The intentions that match a service, in order of precedence.
  /// - Parameter side: `source` or `destination`.
  public func match(
    _ service: String, by side: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> [Intention] {
    var request = APIRequest("GET", "/v1/connect/intentions/match", options)
    request.add("by", side)
    request.add("name", service)
    let found = try await client.perform(request).json()
    return try found.elements(service).map { try Intention(from: $0, DecodingContext(.api)) }
  }

  /// Whether one service may connect to another.
  public func check(
    source: String, destination: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> Bool {
    var request = APIRequest("GET", "/v1/connect/intentions/check", options)
    request.add("source", source)
    request.add("destination", destination)
    return try await client.perform(request).json().flag("Allowed")
  }

  private func ends(
    _ method: String, _ source: String, _ destination: String, _ options: QueryOptions = QueryOptions()
  ) -> APIRequest {
    var request = APIRequest(method, "/v1/connect/intentions/exact", options)
    request.add("source", source)
    request.add("destination", destination)
    return request
  }
}

extension ConsulClient {
  public var intentions: IntentionsEndpoint { IntentionsEndpoint(client: self) }
}
