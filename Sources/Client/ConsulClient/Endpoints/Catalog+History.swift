public import Model

/// A change of a node, an instance or a check. In a timeline it may also be that of a config entry.
public struct CatalogChange: Sendable, Equatable {
  public enum Operation: String, Sendable { case register, update, deregister }

  /// What has changed: as it is afterwards, or as it was before its deregistration.
  public enum Subject: Sendable, Equatable {
    case node(Node)
    case instance(NodeService)
    case check(HealthCheck)
    case configEntry(kind: String, name: String)
  }

  /// All changes of a transaction share it.
  public var index: UInt64
  /// On the leader's clock; nil in the contents of the catalog.
  public var time: Timestamp?
  public var operation: Operation
  /// "" for a config entry.
  public var nodeName: String
  public var subject: Subject
  /// Of a check whose status has changed.
  public var previousStatus: String?
  /// Of the writer's token; nil without ACLs, and for what the servers did by themselves.
  public var accessorID: String?
  /// `agent`, `gossip`, `maintenance` or `session`; nil for a direct write.
  public var cause: String?
  /// As the API has shown it.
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

/// The changes of the catalog, and central maintenance. Servers of Consul have none of these.
extension Catalog {
  /// All nodes, instances and checks at one index, as registrations. `changes(after:history:)` goes on from there.
  public func contents(_ options: QueryOptions = QueryOptions()) async throws -> KVPage<CatalogChange> {
    try await client.page(APIRequest("GET", "/v1/catalog/contents", options), limit: nil) { try CatalogChange($0) }
  }

  /// The next changes, oldest first. It blocks until there are some, or for the `waitTime` of the options.
  ///
  /// - Parameter history: that of the page that `index` is from.
  /// - Throws: `HistoryGone` for an index that is too old, or from before a restore.
  public func nextChanges(
    after index: UInt64, history: String? = nil, limit: Int? = nil, _ options: QueryOptions = QueryOptions()
  ) async throws -> KVPage<CatalogChange> {
    let request = APIRequest("GET", "/v1/catalog/changes", options.waiting(after: index))
    return try await client.changes(at: request, index, history, limit) { try CatalogChange($0) }
  }

  /// Registrations, deregistrations and changes of status, newest first. Those of a service include those of its nodes.
  ///
  /// - Parameter index: that of the last element of the previous page.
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

  /// Takes a node, or one instance on it, out of discovery or returns it, whether its agent runs or not.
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
