public import Model

/// `/v1/status`
public struct ClusterStatus: Sendable {
  let client: ConsulClient

  /// Address of the leader; empty if there is none.
  public func leader() async throws -> String {
    try await client.perform(APIRequest("GET", "/v1/status/leader")).json().read("leader")
  }

  /// Addresses of the Raft peers.
  public func peers() async throws -> [String] {
    try await client.perform(APIRequest("GET", "/v1/status/peers")).texts()
  }
}

/// `/v1/event`
public struct Events: Sendable {
  let client: ConsulClient

  /// The agents that handle an event: regular expressions for node names, services and tags; empty for all.
  public struct Target: Sendable, Equatable {
    public var node = ""
    public var service = ""
    public var tag = ""

    public init(node: String = "", service: String = "", tag: String = "") {
      self.node = node
      self.service = service
      self.tag = tag
    }
  }

  /// The latest events that the agent has received, oldest first.
  public func list(name: String? = nil, _ options: QueryOptions = QueryOptions()) async throws -> Answer<[Consul.Event]>
  {
    try await client.read(APIRequest("GET", "/v1/event/list", options, ["name": name]))
  }

  /// - Returns: the event's id.
  public func fire(
    _ name: String, payload: [UInt8] = [], target: Target = Target(), _ options: QueryOptions = QueryOptions()
  ) async throws -> String {
    let request = APIRequest(
      "PUT", "/v1/event/fire/" + name, options,
      ["node": target.node, "service": target.service, "tag": target.tag],
      body: payload.isEmpty ? nil : payload)
    return try await client.perform(request).json().text("ID")
  }
}

extension ConsulClient {
  public var status: ClusterStatus { ClusterStatus(client: self) }
  public var events: Events { Events(client: self) }
}
