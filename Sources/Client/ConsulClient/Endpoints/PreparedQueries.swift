public import Model

/// `/v1/query`
public struct PreparedQueries: Sendable {
  let client: ConsulClient

  /// The result of executing a query.
  public struct Result: Record {
    public var service = ""
    public var instances: [Consul.Instance] = []
    public var datacenter = ""
    /// How many other datacenters were asked.
    public var failovers = 0

    public init() {}

    public static let schema = Schema<Self>("api.PreparedQueryExecuteResponse") {
      $0.field("Service", \.service)
      $0.field("Nodes", \.instances)
      $0.field("Datacenter", \.datacenter)
      $0.field("Failovers", \.failovers)
    }
  }

  /// - Returns: the id.
  public func create(_ query: Consul.PreparedQuery, _ options: QueryOptions = QueryOptions()) async throws -> String {
    try await client.perform(APIRequest("POST", "/v1/query", options, body: query.document().body)).json().text("ID")
  }

  public func update(_ query: Consul.PreparedQuery, _ options: QueryOptions = QueryOptions()) async throws {
    try await client.perform(APIRequest("PUT", "/v1/query/" + query.id, options, body: query.document().body))
  }

  public func delete(_ id: String, _ options: QueryOptions = QueryOptions()) async throws {
    try await client.perform(APIRequest("DELETE", "/v1/query/" + id, options))
  }

  public func list(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[Consul.PreparedQuery]> {
    try await client.read(APIRequest("GET", "/v1/query", options))
  }

  /// Runs the query with this name or id.
  public func execute(_ name: String, limit: Int? = nil, _ options: QueryOptions = QueryOptions()) async throws
    -> Result
  {
    try await client.read(APIRequest("GET", "/v1/query/\(name)/execute", options, ["limit": limit.map(String.init)]))
      .value
  }
}

extension ConsulClient {
  public var queries: PreparedQueries { PreparedQueries(client: self) }
}
