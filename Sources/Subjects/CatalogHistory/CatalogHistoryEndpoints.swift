import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

extension Endpoints {
  static let catalogHistory: [Endpoint] = [
    Endpoint(
      "/v1/catalog/contents", [],
      Route(
        .get, .servers, in: .namespace, CatalogHistoryRoutes.contents,
        doc: .init(
          "Lists all nodes, instances and checks at one index, as a starting point for the change feed.",
          needs: "node:read, service:read", isAddition: true))),
    Endpoint(
      "/v1/catalog/changes", [],
      Route(
        .get, .servers, in: .namespace, CatalogHistoryRoutes.changes,
        doc: .init(
          "Lists the changes of nodes, instances and checks after `index`, oldest first.",
          needs: "node:read, service:read", parameters: ["history", "limit"], isAddition: true))),
    Endpoint(
      "/v1/catalog/history", [],
      Route(
        .get, .servers, in: .namespace, CatalogHistoryRoutes.timeline,
        doc: .init(
          "Lists registrations, deregistrations and changes of status, newest first.", needs: "node:read, service:read",
          parameters: ["service", "node", "config-entries", "before", "limit"], isAddition: true))),
  ]
}

private enum CatalogHistoryRoutes {
  static func contents(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    if request.query.has("index") {
      throw .badRequest(
        "This endpoint does not support blocking queries; follow /v1/catalog/changes from the index that it returns")
    }
    send(CatalogListContents(), request, exchange)
  }

  static func changes(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    send(CatalogListChanges(try request.feedCursor()), request, exchange)
  }

  static func timeline(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    for name in ["service", "node"] where request.query[name] == "" {
      throw .badRequest("?\(name) is empty; give it a value, or omit it to list everything")
    }
    var query = CatalogTimeline()
    query.service = request.query["service"] ?? ""
    query.node = request.query["node"] ?? ""
    query.includesConfigEntries = request.query.has("config-entries")
    query.before = try request.index("before") ?? .max
    query.count = try request.pageCount()
    send(query, request, exchange)
  }

  private static func send(_ query: some CatalogPageQuery, _ request: borrowing Request, _ exchange: Exchange) {
    exchange.readPage(query, of: "", request.readOptions(exchange)) { head, page in
      exchange.list(head, page.changes) { $1.encodeJSON(&$0) }
    }
  }
}
