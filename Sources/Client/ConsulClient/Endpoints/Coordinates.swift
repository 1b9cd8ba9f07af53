public import Model

/// `/v1/coordinate`: network coordinates.
public struct Coordinates: Sendable {
  let client: ConsulClient

  /// The servers of one datacenter. Only coordinates with the same area id are comparable.
  public struct Area: Sendable {
    public var datacenter: String
    public var id: String
    public var nodes: [NodeCoordinate]
  }

  public func nodes(_ options: QueryOptions = QueryOptions()) async throws -> [NodeCoordinate] {
    try await client.perform(APIRequest("GET", "/v1/coordinate/nodes", options)).list().map(Self.coordinate)
  }

  public func datacenters() async throws -> [Area] {
    try await client.perform(APIRequest("GET", "/v1/coordinate/datacenters")).list().map { json in
      Area(
        datacenter: try json.text("Datacenter"), id: try json.text("AreaID"),
        nodes: try json.elements("Coordinates").map(Self.coordinate))
    }
  }

  private static func coordinate(_ json: Dynamic) throws -> NodeCoordinate {
    try NodeCoordinate(from: json, DecodingContext(.api))
  }
}

extension ConsulClient {
  public var coordinates: Coordinates { Coordinates(client: self) }
}
