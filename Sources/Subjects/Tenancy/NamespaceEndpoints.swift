import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/namespace…`
extension Endpoints {
  static let namespaces: [Endpoint] = [
    Endpoint(
      "/v1/namespaces", [.needsTenancy, .metaOnFailure],
      Route(
        .get, .servers, in: .partition, NamespaceRoutes.list,
        doc: .init(
          "Lists namespaces with their usage.", needs: "operator:read, or any permission in the namespace",
          isAddition: true))),
    Endpoint(
      "/v1/namespace", .needsTenancy,
      Route(
        .put, .servers { _, _ in .operatorWrite }, in: .partition, NamespaceRoutes.write,
        doc: .init("Creates the namespace in the body.", needs: "operator:write", isAddition: true))),
    Endpoint(
      "/v1/namespace/", [.needsTenancy, .metaOnFailure, .essentialUpdates],
      Route(
        .get, .servers, in: .partition, NamespaceRoutes.read,
        doc: .init(
          "Shows a namespace with its usage.", suffix: ":name",
          needs: "operator:read, or any permission in the namespace", isAddition: true)),
      Route(
        .put, .servers { _, _ in .operatorWrite }, in: .partition, NamespaceRoutes.write,
        doc: .init("Creates or replaces a namespace.", suffix: ":name", needs: "operator:write", isAddition: true)),
      Route(
        .delete, .servers { _, _ in .operatorWrite }, in: .partition, NamespaceRoutes.delete,
        doc: .init(
          "Deletes a namespace with all that it holds.", suffix: ":name", needs: "operator:write", isAddition: true))),
  ]
}

private enum NamespaceRoutes {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = readOptions(request, exchange)
    exchange.read(NamespaceList(parent: request.scope), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = readOptions(request, exchange)
    let name = try name(in: request)
    exchange.read(NamespaceRead(name: name, parent: request.scope), options) { answer in
      guard let namespace = answer.value else {
        return exchange.fail(.notFound("There is no namespace \(name.goQuoted)"), meta: exchange.meta(answer, options))
      }
      exchange.json(exchange.head(answer, options)) { namespace.encodeJSON(&$0) }
    }
  }

  static func write(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var namespace = try request.decode(Namespace.self, DecodingContext(.registration, refusesUnknown: true))
    namespace.parent = request.scope
    if !request.suffix.isEmpty {
      guard namespace.name.isEmpty || namespace.name.isSameName(as: request.suffix) else {
        throw .badRequest("The body's Name differs from the one in the path; a namespace cannot be renamed")
      }
      namespace.name = request.suffix
    }
    if let problem = NamespaceWrite.problem(of: namespace) { throw .badRequest(problem) }
    exchange.write(NamespaceWrite(namespace: namespace), in: .default, datacenter: request.datacenter) { stored in
      exchange.json { stored.encodeJSON(&$0) }
    }
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(
      NamespaceDelete(name: try name(in: request), parent: request.scope), in: .default, datacenter: request.datacenter
    ) { exchange.empty() }
  }

  /// The records of all partitions are in one table, so the query itself names the partition.
  private static func readOptions(_ request: borrowing Request, _ exchange: Exchange) -> QueryOptions {
    var options = request.readOptions(exchange)
    options.scope = .default
    return options
  }

  private static func name(in request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("The path names no namespace; append its name") }
    return request.suffix
  }
}
