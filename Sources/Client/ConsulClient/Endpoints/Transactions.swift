public import Model

extension Consul {
  /// One step of a transaction.
  public enum Operation: Sendable {
    /// A verb with its arguments in the pair: the value, the `modifyIndex` to compare, or the session.
    case kv(KVVerb, KVPair)
    case node(CatalogVerb, Node)
    case service(CatalogVerb, Service, node: String)
    case check(CatalogVerb, HealthCheck)
  }

  /// What a committed transaction has read or written, each kind in the order of the operations. Written keys come without their
  /// values.
  public struct Committed: Sendable, Equatable {
    public var pairs: [KVPair] = []
    public var nodes: [Node] = []
    public var services: [Service] = []
    public var checks: [HealthCheck] = []
  }

  /// A transaction that changed nothing, because some of its operations failed.
  public struct RolledBack: Error, Equatable {
    /// By the index of the operation.
    public var reasons: [Int: String]
  }
}

extension ConsulClient {
  /// Executes the operations atomically.
  ///
  /// - Throws: ``Consul/RolledBack`` if an operation fails.
  @discardableResult
  public func transaction(_ operations: [Consul.Operation], _ options: QueryOptions = QueryOptions()) async throws
    -> Consul.Committed
  {
    let body = Dynamic.array(try operations.map { try $0.document() }).body
    let response = try await perform(APIRequest("PUT", "/v1/txn", options, body: body), orStatus: 409)
    let answer = try response.json()
    guard response.status == 200 else {
      let reasons = try answer.elements("Errors").map { (try $0.integer("OpIndex"), try $0.text("What")) }
      throw Consul.RolledBack(reasons: Dictionary(reasons) { "\($0); \($1)" })
    }
    let results = try answer.elements("Results")
    func all(_ kind: String) -> [Dynamic] { results.compactMap { $0[kind] }.filter { $0 != .null } }
    return Consul.Committed(
      pairs: try all("KV").map { try KVPair($0) }, nodes: try all("Node").map { try $0.read("Node") },
      services: try all("Service").map { try $0.read("Service") }, checks: try all("Check").map { try $0.read("Check") }
    )
  }
}

extension Consul.Operation {
  fileprivate func document() throws -> Dynamic {
    switch self {
    case .kv(let verb, let pair):
      [
        "KV": [
          "Verb": .string(verb.rawValue), "Key": .string(pair.key), "Value": .string(Base64.encode(pair.value)),
          "Flags": .uint(pair.flags), "Index": .uint(pair.modifyIndex), "Session": .string(pair.session ?? ""),
        ]
      ]
    case .node(let verb, let node): ["Node": ["Verb": .string(verb.rawValue), "Node": try node.document()]]
    case .service(let verb, let service, let node):
      ["Service": ["Verb": .string(verb.rawValue), "Node": .string(node), "Service": try service.document()]]
    case .check(let verb, let check): ["Check": ["Verb": .string(verb.rawValue), "Check": try check.document()]]
    }
  }
}
