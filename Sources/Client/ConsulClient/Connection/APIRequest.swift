public import Model

/// A request to the HTTP API, independent of the agent's address.
public struct APIRequest: Sendable {
  public var method: String
  /// Starts with `/v1`; not percent-encoded.
  public var path: String
  public var query: [(name: String, value: String)] = []
  public var headers: [(name: String, value: String)] = []
  public var body: [UInt8]?
  /// Replaces the client's token.
  public var token: String?
  /// The response timeout; nil for none.
  public var timeout: Duration?

  public init(_ method: String, _ path: String, body: [UInt8]? = nil) {
    self.method = method
    self.path = path
    self.body = body
  }

  /// A request with options and additional parameters; nil and empty ones are omitted.
  public init(
    _ method: String, _ path: String, _ options: QueryOptions, _ parameters: KeyValuePairs<String, String?> = [:],
    body: [UInt8]? = nil
  ) {
    self.init(method, path, body: body)
    for (name, value) in parameters {
      if let value, !value.isEmpty { query.append((name, value)) }
    }
    apply(options)
  }

  /// Adds a parameter, even an empty one.
  public mutating func add(_ name: String, _ value: String = "") {
    query.append((name, value))
  }

  private mutating func apply(_ options: QueryOptions) {
    func addIfSet(_ name: String, _ value: String?) {
      if let value, !value.isEmpty { query.append((name, value)) }
    }
    addIfSet("dc", options.datacenter)
    addIfSet("ns", options.namespace)
    addIfSet("partition", options.partition)
    addIfSet("near", options.near)
    addIfSet("filter", options.filter)
    for (key, value) in options.nodeMeta.sorted(by: { $0.key < $1.key }) { add("node-meta", "\(key):\(value)") }
    if options.allowStale { add("stale") }
    if options.requireConsistent { add("consistent") }
    if options.useCache { add("cached") }
    if options.waitIndex > 0 { add("index", String(options.waitIndex)) }
    addIfSet("hash", options.waitHash)
    if let wait = options.waitTime {
      add("wait", "\(wait.wholeMilliseconds)ms")
      // The agent adds up to 1/16 of jitter to the wait time.
      if options.waitIndex > 0 || options.waitHash != nil { timeout = wait + wait / 16 + .seconds(30) }
    }
    token = options.token
  }
}

/// Options of a query: consistency, blocking and filters.
public struct QueryOptions: Sendable, Equatable {
  public var datacenter: String?
  public var namespace: String?
  public var partition: String?
  /// Any server may answer, not only the leader.
  public var allowStale = false
  /// The leader verifies its leadership before it answers.
  public var requireConsistent = false
  /// The agent may answer from its cache, if the endpoint supports it.
  public var useCache = false
  /// Block until the state is newer than this index; 0 to answer at once.
  public var waitIndex: UInt64 = 0
  /// For the agent's local state: block until the content hash differs from this one.
  public var waitHash: String?
  /// The maximum time to block.
  public var waitTime: Duration?
  /// Replaces the client's token.
  public var token: String?
  /// Sort by distance to this node, or to the agent for `_agent`.
  public var near: String?
  /// Return only nodes with this metadata.
  public var nodeMeta: [String: String] = [:]
  /// A filter expression.
  public var filter: String?

  public init() {}
}

/// A response of the HTTP API.
public struct APIResponse: Sendable {
  public var status: Int
  public var headers: [(name: String, value: String)]
  public var body: [UInt8]

  public init(status: Int, headers: [(name: String, value: String)] = [], body: [UInt8] = []) {
    self.status = status
    self.headers = headers
    self.body = body
  }

  public var text: String { String(decoding: body, as: UTF8.self) }

  /// The first header with this name, ignoring case.
  public func header(_ name: String) -> String? {
    headers.first { $0.name.lowercased() == name.lowercased() }?.value
  }

  /// - Throws: `ClientError.malformedResponse`
  public func json() throws(ClientError) -> Dynamic {
    do {
      return try Dynamic(json: body)
    } catch {
      throw .malformedResponse(error.description)
    }
  }

  /// The query metadata from the headers.
  public var metadata: QueryMetadata {
    QueryMetadata(
      index: header("X-Consul-Index").flatMap { UInt64($0) } ?? 0,
      lastContact: .milliseconds(header("X-Consul-LastContact").flatMap { Int64($0) } ?? 0),
      knownLeader: header("X-Consul-KnownLeader") == "true",
      cacheHit: header("X-Cache") == "HIT", contentHash: header("X-Consul-ContentHash"),
      lastGoodAge: header("X-Consul-Last-Good-Age").flatMap { Int64($0) }.map { .seconds($0) })
  }
}

/// Index and freshness of a response.
public struct QueryMetadata: Sendable, Equatable {
  /// Pass it as `waitIndex` of the next query; 0 if the endpoint does not support blocking queries.
  public var index: UInt64
  /// The time since the responding server last had contact with the leader.
  public var lastContact: Duration
  public var knownLeader: Bool
  public var cacheHit: Bool
  /// Pass it as `waitHash` of the next query; nil if the endpoint has none.
  public var contentHash: String?
  /// The time since a server last confirmed this result. Set only if no server is reachable and the agent served its
  /// last good answer.
  public var lastGoodAge: Duration?
}

/// A value with its query metadata.
public struct Answer<Value: Sendable>: Sendable {
  public var value: Value
  public var metadata: QueryMetadata

  /// Another value with the same metadata, so that a watch reports only the changes that matter.
  public func map<Other>(_ transform: (Value) throws -> Other) rethrows -> Answer<Other> {
    Answer<Other>(value: try transform(value), metadata: metadata)
  }
}
