public import Model

/// `/v1/operator`: Raft, autopilot, keyring and usage.
public struct OperatorEndpoint: Sendable {
  let client: ConsulClient

  /// A server in the Raft configuration.
  public struct RaftServer: Sendable, Equatable {
    public var id: String
    public var node: String
    /// `ip:port`
    public var address: String
    public var isLeader: Bool
    public var isVoter: Bool
    public var protocolVersion: String
    /// The last known index of its log; 0 if unknown.
    public var lastIndex: UInt64

    init(_ json: Dynamic) throws(ClientError) {
      id = try json.text("ID")
      node = try json.text("Node")
      address = try json.text("Address")
      isLeader = try json.flag("Leader")
      isVoter = try json.flag("Voter")
      protocolVersion = try json.text("ProtocolVersion")
      lastIndex = try json.number("LastIndex")
    }
  }

  public func raftServers(_ options: QueryOptions = QueryOptions()) async throws -> [RaftServer] {
    let answer = try await client.perform(APIRequest("GET", "/v1/operator/raft/configuration", options)).json()
    return try answer.elements("Servers").map { try RaftServer($0) }
  }

  /// Removes a server from the Raft configuration, by id or, if that is empty, by address.
  public func removePeer(id: String = "", address: String = "") async throws {
    var request = APIRequest("DELETE", "/v1/operator/raft/peer")
    if id.isEmpty { request.add("address", address) } else { request.add("id", id) }
    try await client.perform(request)
  }

  /// Transfers leadership.
  /// - Parameter id: the new leader; empty for the most up-to-date server.
  /// - Returns: whether the transfer succeeded.
  public func transferLeadership(to id: String = "") async throws -> Bool {
    var request = APIRequest("POST", "/v1/operator/raft/transfer-leader")
    if !id.isEmpty { request.add("id", id) }
    return try await client.perform(request).json().flag("Success")
  }

  /// Autopilot's configuration as a JSON object.
  public func autopilotConfiguration(_ options: QueryOptions = QueryOptions()) async throws -> Dynamic {
    try await client.perform(APIRequest("GET", "/v1/operator/autopilot/configuration", options)).json()
  }

  /// - Parameter index: update only if this is the current `ModifyIndex`.
  /// - Returns: whether the configuration was updated.
  public func setAutopilotConfiguration(_ configuration: Dynamic, ifIndex index: UInt64) async throws -> Bool {
    var request = APIRequest("PUT", "/v1/operator/autopilot/configuration", body: configuration.body)
    request.add("cas", String(index))
    return try await client.perform(request).isTrue
  }

  /// The health of the servers as a JSON object.
  public func autopilotState(_ options: QueryOptions = QueryOptions()) async throws -> Dynamic {
    try await client.perform(APIRequest("GET", "/v1/operator/autopilot/state", options)).json()
  }

  /// The keys of one gossip pool.
  public struct KeyringPool: Sendable, Equatable {
    /// Whether this is the WAN pool.
    public var isWAN: Bool
    public var datacenter: String
    /// Installed keys with the number of members that have them.
    public var keys: [String: Int]
    /// Primary keys with the number of members that use them.
    public var primaryKeys: [String: Int]
    public var memberCount: Int

    init(_ json: Dynamic) throws(ClientError) {
      isWAN = try json.flag("WAN")
      datacenter = try json.text("Datacenter")
      memberCount = try json.integer("NumNodes")
      keys = try json.counts("Keys")
      primaryKeys = try json.counts("PrimaryKeys")
    }
  }

  public func keyring(relayFactor: Int = 0, isLocalOnly: Bool = false) async throws -> [KeyringPool] {
    var request = APIRequest("GET", "/v1/operator/keyring")
    if relayFactor > 0 { request.add("relay-factor", String(relayFactor)) }
    if isLocalOnly { request.add("local-only", "true") }
    return try await client.perform(request).list().map { try KeyringPool($0) }
  }

  /// - Parameter method: `POST` installs the key, `PUT` makes it the primary key, `DELETE` removes it.
  public func changeKeyring(_ method: String, key: String, relayFactor: Int = 0) async throws {
    let body: Dynamic = ["Key": .string(key)]
    var request = APIRequest(method, "/v1/operator/keyring", body: body.body)
    if relayFactor > 0 { request.add("relay-factor", String(relayFactor)) }
    try await client.perform(request)
  }

  /// Catalog usage by datacenter, as JSON objects.
  /// - Parameter global: include all datacenters.
  public func usage(global: Bool = false, _ options: QueryOptions = QueryOptions()) async throws -> DynamicObject {
    var request = APIRequest("GET", "/v1/operator/usage", options)
    if global { request.add("global") }
    return try await client.perform(request).json().members("Usage")
  }
}

extension ConsulClient {
  public var `operator`: OperatorEndpoint { OperatorEndpoint(client: self) }
}
