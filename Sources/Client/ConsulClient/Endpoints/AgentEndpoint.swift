public import Model

/// A member of a gossip pool.
public struct AgentMember: Sendable, Equatable {
  public var name: String
  public var address: String
  public var port: Int
  public var tags: [String: String]
  /// The Serf status: 0 none, 1 alive, 2 leaving, 3 left, 4 failed.
  public var status: Int
  public var protocolVersion: Int

  public init(name: String, address: String, port: Int, tags: [String: String], status: Int, protocolVersion: Int) {
    self.name = name
    self.address = address
    self.port = port
    self.tags = tags
    self.status = status
    self.protocolVersion = protocolVersion
  }

  init(_ json: Dynamic) throws(ClientError) {
    self.init(
      name: try json.text("Name"), address: try json.text("Addr"), port: try json.integer("Port"),
      tags: try json.textMap("Tags"),
      status: try json.integer("Status"), protocolVersion: try json.integer("ProtocolCur"))
  }
}

/// `/v1/agent`: the agent that the client is connected to.
public struct AgentEndpoint: Sendable {
  let client: ConsulClient

  /// Configuration, statistics and membership of the agent, as a JSON object.
  public func describe() async throws -> Dynamic {
    try await client.perform(APIRequest("GET", "/v1/agent/self")).json()
  }

  /// - Parameters:
  ///   - wan: list the WAN pool instead of the LAN pool.
  ///   - segment: a segment's name; `_all` for all of them.
  public func members(wan: Bool = false, segment: String = "", filter: String = "") async throws -> [AgentMember] {
    var request = APIRequest("GET", "/v1/agent/members")
    if !segment.isEmpty { request.add("segment", segment) }
    if !filter.isEmpty { request.add("filter", filter) }
    if wan { request.add("wan", "1") }
    return try await client.perform(request).list().map { try AgentMember($0) }
  }

  public func join(_ address: String, wan: Bool = false) async throws {
    var request = APIRequest("PUT", "/v1/agent/join/" + address)
    if wan { request.add("wan", "1") }
    try await client.perform(request)
  }

  /// Makes the agent leave the cluster and exit.
  public func leave() async throws {
    try await client.perform(APIRequest("PUT", "/v1/agent/leave"))
  }

  /// Marks a failed member as left.
  /// - Parameter prune: remove it completely.
  public func forceLeave(_ node: String, prune: Bool = false, wan: Bool = false) async throws {
    var request = APIRequest("PUT", "/v1/agent/force-leave/" + node)
    if prune { request.add("prune", "1") }
    if wan { request.add("wan", "1") }
    try await client.perform(request)
  }

  public func reload() async throws {
    try await client.perform(APIRequest("PUT", "/v1/agent/reload"))
  }

  /// Sets one of the agent's tokens, by its name in the API.
  public func setToken(_ name: String, to secret: String) async throws {
    let body: Dynamic = ["Token": .string(secret)]
    try await client.perform(APIRequest("PUT", "/v1/agent/token/" + name, body: body.body))
  }

  /// - Parameter service: the service id; nil for the node.
  public func setMaintenance(_ enabled: Bool, service: String? = nil, reason: String = "") async throws {
    var request = APIRequest("PUT", service.map { "/v1/agent/service/maintenance/" + $0 } ?? "/v1/agent/maintenance")
    request.add("enable", enabled ? "true" : "false")
    if enabled { request.add("reason", reason) }
    try await client.perform(request)
  }

  /// - Parameter definition: the service in API form (`Name`, `Port`, `Checks` …).
  public func register(service definition: Dynamic) async throws {
    try await client.perform(APIRequest("PUT", "/v1/agent/service/register", body: definition.body))
  }

  public func deregister(service id: String) async throws {
    try await client.perform(APIRequest("PUT", "/v1/agent/service/deregister/" + id))
  }
}

extension ConsulClient {
  public var agent: AgentEndpoint { AgentEndpoint(client: self) }
}
