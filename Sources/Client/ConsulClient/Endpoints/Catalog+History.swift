public import Model

/// A change to a node, a service instance or a check. In a timeline, it may also be a change to a config entry.
public struct CatalogChange: Sendable, Equatable {
  public enum Operation: String, Sendable { case register, update, deregister }

  /// The changed object: its new state, or its last state if it was deregistered.
  public enum Subject: Sendable, Equatable {
    case node(Node)
    case instance(NodeService)
    case check(HealthCheck)
    case configEntry(kind: String, name: String)
  }

  /// The Raft index of the change. All changes of a transaction have the same index.
  public var index: UInt64
  /// The time of the change on the leader's clock; nil in the result of `Catalog.contents`.
  public var time: Timestamp?
  public var operation: Operation
  /// The name of the affected node; "" for a config entry.
  public var nodeName: String
  public var subject: Subject
  /// The check's earlier status, if this change altered it.
  public var previousStatus: String?
  /// The accessor ID of the writer's token; nil without ACLs, and for changes that the servers made on their own.
  public var accessorID: String?
  /// What caused the change: `agent`, `gossip`, `maintenance` or `session`; nil for a direct write.
  public var cause: String?
  /// The change as the API returned it.
  package var json: Dynamic

  init(_ json: Dynamic) throws(ClientError) {
    guard let operation = Operation(rawValue: try json.text("Operation")) else {
      throw .malformedResponse("a change of the catalog has an unknown operation")
    }
    self.operation = operation
    index = try json.number("Index")
    time = try json["Time"]?.read("Time")
    nodeName = try json.text("NodeName")
    if let node = json["Node"] {
      subject = .node(try node.read("Node"))
    } else if let service = json["Service"] {
      subject = .instance(try service.read("Service"))
    } else if let check = json["Check"] {
      subject = .check(try check.read("Check"))
    } else {
      subject = .configEntry(kind: try json.text("EntryKind"), name: try json.text("EntryName"))
    }
    previousStatus = json["PreviousStatus"]?.string
    accessorID = json["AccessorID"]?.string
    cause = json["Cause"]?.string
    self.json = json
  }
}

/// The catalog's change feed and history, and central maintenance. Consul servers support none of these.
extension Catalog {
  /// Returns all nodes, instances and checks at one index, as registrations. Use `changes(after:history:)` to follow
  /// the catalog from that index.
  public func contents(_ options: QueryOptions = QueryOptions()) async throws -> KVPage<CatalogChange> {
    try await client.page(APIRequest("GET", "/v1/catalog/contents", options), limit: nil) { try CatalogChange($0) }
  }

  /// Returns the changes after `index`, oldest first. Blocks until there is a change or the `waitTime` of the options
  /// has passed.
  ///
  /// - Parameter history: the `history` of the page that `index` comes from.
  /// - Throws: `HistoryGone` if the index is too old, or predates a restore.
  public func nextChanges(
    after index: UInt64, history: String? = nil, limit: Int? = nil, _ options: QueryOptions = QueryOptions()
  ) async throws -> KVPage<CatalogChange> {
    let request = APIRequest("GET", "/v1/catalog/changes", options.waiting(after: index))
    return try await client.changes(at: request, index, history, limit) { try CatalogChange($0) }
  }

  /// Returns registrations, deregistrations and status changes, newest first. The history of a service includes the
  /// changes to its nodes.
  ///
  /// - Parameter index: the index of the last element of the previous page.
  public func history(
    service: String? = nil, node: String? = nil, withConfigEntries: Bool = false, before index: UInt64? = nil,
    limit: Int? = nil, _ options: QueryOptions = QueryOptions()
  ) async throws -> KVPage<CatalogChange> {
    var request = APIRequest("GET", "/v1/catalog/history", options)
    if let service { request.add("service", service) }
    if let node { request.add("node", node) }
    if withConfigEntries { request.add("config-entries") }
    if let index { request.add("before", String(index)) }
    return try await client.page(request, limit: limit) { try CatalogChange($0) }
  }

  /// Removes a node, or one instance on it, from discovery, or adds it back. This works even if the node's agent is not
  /// running.
  public func setMaintenance(
    _ isEnabled: Bool, node: String, serviceID: String? = nil, reason: String = "",
    _ options: QueryOptions = QueryOptions()
  ) async throws {
    var request = APIRequest(
      "PUT", "/v1/catalog/maintenance/" + node, options, ["enable": String(isEnabled), "reason": reason])
    if let serviceID { request.add("service-id", serviceID) }
    _ = try await client.perform(request)
  }
}
