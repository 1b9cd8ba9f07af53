import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// A namespace or a partition, with the requests that its routes make. `parent` is the partition of the HTTP request.
protocol RoutedTenant: TenantRecord {
  associatedtype List: ReadQuery where List.Reply == [Self]
  associatedtype Read: ReadQuery where Read.Reply == Self?
  associatedtype Write: WriteRequest where Write.Reply == Self
  associatedtype Delete: WriteRequest where Delete.Reply == Void

  static func list(in parent: Scope) -> List
  static func read(_ name: String, in parent: Scope) -> Read
  static func delete(_ name: String, in parent: Scope) -> Delete
  mutating func place(in parent: Scope)
  var problem: String? { get }
  var write: Write { get }
}

extension Namespace: RoutedTenant {
  static func list(in parent: Scope) -> NamespaceList { NamespaceList(parent: parent) }
  static func read(_ name: String, in parent: Scope) -> NamespaceRead { NamespaceRead(name: name, parent: parent) }
  static func delete(_ name: String, in parent: Scope) -> NamespaceDelete {
    NamespaceDelete(name: name, parent: parent)
  }
  mutating func place(in parent: Scope) { self.parent = parent }
  var write: NamespaceWrite { NamespaceWrite(namespace: self) }
}

extension Partition: RoutedTenant {
  static func list(in parent: Scope) -> PartitionList { PartitionList() }
  static func read(_ name: String, in parent: Scope) -> PartitionRead { PartitionRead(name: name) }
  static func delete(_ name: String, in parent: Scope) -> PartitionDelete { PartitionDelete(name: name) }
  mutating func place(in parent: Scope) {}
  var write: PartitionWrite { PartitionWrite(partition: self) }
}

/// `/v1/namespace…` and `/v1/partition…`
enum TenantEndpoints<Value: RoutedTenant> {
  static func all(in level: Route.ScopeLevel) -> [Endpoint] {
    let kind = Value.kind
    let toRead = "operator:read, or any permission in the \(kind)"
    let byOperator = Route.Authorization.servers { _, _ in .operatorWrite }
    return [
      Endpoint(
        "/v1/\(kind)s", [.needsTenancy, .metaOnFailure],
        Route(
          .get, .servers, in: level, list,
          doc: .init("Lists \(kind)s with their usage.", needs: toRead, isAddition: true))),
      Endpoint(
        "/v1/\(kind)", .needsTenancy,
        Route(
          .put, byOperator, in: level, write,
          doc: .init("Creates the \(kind) in the body.", needs: "operator:write", isAddition: true))),
      Endpoint(
        "/v1/\(kind)/", [.needsTenancy, .metaOnFailure, .essentialUpdates],
        Route(
          .get, .servers, in: level, read,
          doc: .init("Shows a \(kind) with its usage.", suffix: ":name", needs: toRead, isAddition: true)),
        Route(
          .put, byOperator, in: level, write,
          doc: .init("Creates or replaces a \(kind).", suffix: ":name", needs: "operator:write", isAddition: true)),
        Route(
          .delete, byOperator, in: level, delete,
          doc: .init(
            "Deletes a \(kind) and everything in it.", suffix: ":name", needs: "operator:write", isAddition: true))),
    ]
  }

  private static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = readOptions(request, exchange)
    exchange.read(Value.list(in: request.scope), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  private static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = readOptions(request, exchange)
    let name = try name(in: request)
    exchange.read(Value.read(name, in: request.scope), options) { answer in
      guard let found = answer.value else {
        return exchange.fail(
          .notFound("There is no \(Value.kind) \(name.goQuoted)"), meta: exchange.meta(answer, options))
      }
      exchange.json(exchange.head(answer, options)) { found.encodeJSON(&$0) }
    }
  }

  private static func write(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var record = try request.decode(Value.self, DecodingContext(.registration, refusesUnknown: true))
    record.place(in: request.scope)
    if !request.suffix.isEmpty {
      guard record.name.isEmpty || record.name.isSameName(as: request.suffix) else {
        throw .badRequest("The body's Name differs from the one in the path; a \(Value.kind) cannot be renamed")
      }
      record.name = request.suffix
    }
    if let problem = record.problem { throw .badRequest(problem) }
    exchange.write(record.write, in: .default, datacenter: request.datacenter) { stored in
      exchange.json { stored.encodeJSON(&$0) }
    }
  }

  private static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(Value.delete(try name(in: request), in: request.scope), in: .default, datacenter: request.datacenter)
    { exchange.empty() }
  }

  /// The records of all partitions are in one table, so the query itself names the partition.
  private static func readOptions(_ request: borrowing Request, _ exchange: Exchange) -> QueryOptions {
    var options = request.readOptions(exchange)
    options.scope = .default
    return options
  }

  private static func name(in request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("The path names no \(Value.kind); append its name") }
    return request.suffix
  }
}
