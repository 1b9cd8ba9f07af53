public import Model

/// `/v1/session`
public struct Sessions: Sendable {
  let client: ConsulClient

  /// What happens to the locked keys when the session is invalidated.
  public enum Behavior: String, Sendable {
    case release, delete
  }

  public struct Settings: Sendable, Equatable {
    public var name = ""
    /// The time to live without renewal; nil for as long as its checks pass.
    public var ttl: Duration?
    /// How long a key stays unlockable after its session is invalidated; nil for the server's default.
    public var lockDelay: Duration?
    public var behavior = Behavior.release
    /// The node whose health checks it depends on; nil for the agent's node.
    public var node: String?

    public init() {}
  }

  /// - Returns: the new session's id.
  public func create(_ settings: Settings, _ options: QueryOptions = QueryOptions()) async throws -> String {
    var members = DynamicObject()
    if !settings.name.isEmpty { members.append("Name", .string(settings.name)) }
    if let node = settings.node { members.append("Node", .string(node)) }
    if let ttl = settings.ttl { members.append("TTL", .string("\(ttl.wholeMilliseconds)ms")) }
    if let delay = settings.lockDelay { members.append("LockDelay", .string("\(delay.wholeMilliseconds)ms")) }
    if settings.behavior != .release { members.append("Behavior", .string(settings.behavior.rawValue)) }
    let body = Dynamic.object(members).body
    return try await client.perform(APIRequest("PUT", "/v1/session/create", options, body: body)).json().text("ID")
  }

  public func destroy(_ id: String, _ options: QueryOptions = QueryOptions()) async throws {
    try await client.perform(APIRequest("PUT", "/v1/session/destroy/" + id, options))
  }

  /// Renews the session's TTL.
  /// - Returns: false if the session no longer exists.
  public func renew(_ id: String, _ options: QueryOptions = QueryOptions()) async throws -> Bool {
    try await renew(id, options, timeout: nil)
  }

  func renew(_ id: String, _ options: QueryOptions, timeout: Duration?) async throws -> Bool {
    var request = APIRequest("PUT", "/v1/session/renew/" + id, options)
    request.timeout = timeout
    return try await client.perform(request, orStatus: 404).status == 200
  }

  /// Nil if it does not exist.
  public func read(_ id: String, _ options: QueryOptions = QueryOptions()) async throws -> Answer<Consul.Session?> {
    try await client.read(APIRequest("GET", "/v1/session/info/" + id, options)).map { (found: [Session]) in found.first
    }
  }

  /// The sessions of the datacenter.
  public func all(_ options: QueryOptions = QueryOptions()) async throws -> Answer<[Consul.Session]> {
    try await client.read(APIRequest("GET", "/v1/session/list", options))
  }
}

extension ConsulClient {
  public var sessions: Sessions { Sessions(client: self) }
}
