public import Model

/// An entry of the key/value store.
public struct KVPair: Sendable, Equatable {
  public var key: String
  public var value: [UInt8]
  /// For use by the application.
  public var flags: UInt64
  public var createIndex: UInt64
  public var modifyIndex: UInt64
  /// How often the key was locked.
  public var lockIndex: UInt64
  /// The session that holds the key, or nil.
  public var session: String?
  /// When the servers delete the key; nil without a TTL.
  public var expirationTime: Timestamp?
  /// The namespace that the key was read from; nil for `default`.
  public var namespace: String?
  /// The admin partition that the key was read from; nil for `default`.
  public var partition: String?

  public init(key: String, value: [UInt8] = [], flags: UInt64 = 0, session: String? = nil) {
    self.key = key
    self.value = value
    self.flags = flags
    self.session = session
    createIndex = 0
    modifyIndex = 0
    lockIndex = 0
  }

  public init(key: String, text: String) { self.init(key: key, value: Array(text.utf8)) }

  /// The value as UTF-8.
  public var text: String { String(decoding: value, as: UTF8.self) }

  init(_ json: Dynamic) throws(ClientError) {
    // JSON cannot represent a key that is not UTF-8, so its bytes are in an extra field.
    let bytes = try json.bytes(KVEntry.keyBytesMember)
    let key = bytes.isEmpty ? try json.text("Key") : String(wire: bytes)
    self.init(key: key, value: try json.bytes("Value"), flags: try json.number("Flags"))
    let holder = try json.text("Session")
    session = holder.isEmpty ? nil : holder
    createIndex = try json.number("CreateIndex")
    modifyIndex = try json.number("ModifyIndex")
    lockIndex = try json.number("LockIndex")
    expirationTime = try json["ExpirationTime"]?.read("ExpirationTime")
    let scope = try json.text("Namespace")
    namespace = ["", "default"].contains(scope) ? nil : scope
    let home = try json.text("Partition")
    partition = ["", "default"].contains(home) ? nil : home
  }
}

/// `/v1/kv`
public struct KeyValueStore: Sendable {
  let client: ConsulClient

  /// The precondition of a write.
  public enum Condition: Sendable, Equatable {
    case none
    /// Only if the key's `modifyIndex` is this; 0: only if the key does not exist.
    case index(UInt64)
    /// Only if no other session holds the key. Locks it for this session.
    case acquire(session: String)
    /// Only if this session holds the key. Unlocks it.
    case release(session: String)
  }

  /// The entry with exactly this key, or nil.
  public func get(_ key: String, _ options: QueryOptions = QueryOptions()) async throws -> Answer<KVPair?> {
    let response = try await client.perform(request("GET", key, options), orStatus: 404)
    let pair = response.status == 404 ? nil : try response.list().first.map { try KVPair($0) }
    return Answer(value: pair, metadata: response.metadata)
  }

  /// All entries whose keys start with `prefix`, sorted by key.
  public func list(
    prefix: String, _ options: QueryOptions = QueryOptions()
  ) async throws -> Answer<[KVPair]> {
    var request = request("GET", prefix, options)
    request.add("recurse")
    let response = try await client.perform(request, orStatus: 404)
    let pairs = response.status == 404 ? [] : try response.list().map { try KVPair($0) }
    return Answer(value: pairs, metadata: response.metadata)
  }

  /// The keys that start with `prefix`, each truncated after the first `separator` following it.
  public func keys(
    prefix: String, separator: String = "", _ options: QueryOptions = QueryOptions()
  ) async throws -> Answer<[String]> {
    var request = request("GET", prefix, options)
    request.add("keys")
    if !separator.isEmpty { request.add("separator", separator) }
    let response = try await client.perform(request, orStatus: 404)
    return Answer(value: response.status == 404 ? [] : try response.texts(), metadata: response.metadata)
  }

  /// Writes `value` and `flags` under `key`.
  /// - Returns: whether the condition held, so that the entry was written.
  @discardableResult
  public func put(
    _ pair: KVPair, if condition: Condition = .none, _ options: QueryOptions = QueryOptions()
  ) async throws -> Bool {
    try await write(pair, request("PUT", pair.key, options, condition))
  }

  /// The same for a key that the servers delete after some time. Writing it again restarts that time, or without one, ends it.
  /// Servers of Consul do not have this.
  ///
  /// - Parameter condition: `none` or `index`.
  @discardableResult
  public func put(
    _ pair: KVPair, expiringAfter timeToLive: Duration, if condition: Condition = .none,
    _ options: QueryOptions = QueryOptions()
  ) async throws -> Bool {
    var request = request("PUT", pair.key, options, condition, route: "kv-ttl")
    request.add("ttl", GoDuration(timeToLive).description)
    return try await write(pair, request)
  }

  private func write(_ pair: KVPair, _ request: APIRequest) async throws -> Bool {
    guard !pair.key.hasPrefix("/") else { throw ClientError.invalidKey(pair.key) }
    var request = request
    request.body = pair.value
    if pair.flags != 0 { request.add("flags", String(pair.flags)) }
    return try await client.perform(request).isTrue
  }

  /// Removes the key, if it exists.
  /// - Returns: whether the condition held.
  @discardableResult
  public func delete(
    _ key: String, if condition: Condition = .none, _ options: QueryOptions = QueryOptions()
  ) async throws -> Bool {
    try await client.perform(request("DELETE", key, options, condition)).isTrue
  }

  /// Removes all keys that start with `prefix`.
  public func delete(prefix: String, _ options: QueryOptions = QueryOptions()) async throws {
    var request = request("DELETE", prefix, options)
    request.add("recurse")
    try await client.perform(request)
  }

  func request(
    _ method: String, _ key: String, _ options: QueryOptions, _ condition: Condition = .none, route: String = "kv"
  ) -> APIRequest {
    // `/v1/kv/` already ends with a slash, so a leading slash would address a different key.
    var request = APIRequest(method, "/v1/\(route)/" + key.drop { $0 == "/" }, options)
    switch condition {
    case .none: break
    case .index(let index): request.add("cas", String(index))
    case .acquire(let session): request.add("acquire", session)
    case .release(let session): request.add("release", session)
    }
    return request
  }
}

extension ConsulClient {
  public var kv: KeyValueStore { KeyValueStore(client: self) }
}
