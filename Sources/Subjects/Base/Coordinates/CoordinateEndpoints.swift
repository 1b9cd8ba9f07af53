import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/coordinate/`: network coordinates.
extension Endpoints {
  static let coordinates: [Endpoint] = [
    Endpoint(
      "/v1/coordinate/datacenters", [],
      Route(
        .get, .open, in: .datacenter, Coordinates.datacenters,
        doc: .init("Lists the WAN coordinates of the servers in each datacenter.")
      )),
    Endpoint(
      "/v1/coordinate/nodes", .metaOnFailure,
      Route(
        .get, .servers, in: .partition, Coordinates.nodes,
        doc: .init("Lists the LAN coordinates of all nodes.", needs: "node:read", parameters: ["segment", "filter"]))),
    Endpoint(
      "/v1/coordinate/update", [],
      Route(
        .put, .servers, in: .partition, Coordinates.update,
        doc: .init("Sets a node's coordinate.", needs: "node:write"))),
    Endpoint(
      "/v1/coordinate/node/", .metaOnFailure,
      Route(
        .get, .servers, in: .partition, Coordinates.node,
        doc: .init("Shows a node's LAN coordinate.", suffix: ":node", needs: "node:read", parameters: ["segment"]))),
  ]
}

enum Coordinates {
  private static func requireSupport(_ api: API) throws(HTTPError) {
    if !api.settings.coordinatesEnabled { throw HTTPError(.unauthorized, "Coordinate support disabled") }
  }

  static func datacenters(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireSupport(api)
    exchange.respond(api.datacenterDirectory.datacenterMaps(on: exchange.loop)) { maps in
      exchange.json { $0.array(maps) { $1.encodeJSON(&$0) } }
    }
  }

  static func update(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireSupport(api)
    let coordinate = try request.decode(NodeCoordinate.self)
    exchange.write(CoordinateUpdate(coordinate), datacenter: request.datacenter) { _ in exchange.empty() }
  }

  static func nodes(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireSupport(api)
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<NodeCoordinate>(request)
    let segment = request.query["segment"]
    exchange.read(CoordinateNodes(), options) { answer in
      filter.select(from: answer.value.filter { $0.value.isIn(segment) }, as: { $0.value }, for: exchange) { found in
        exchange.list(exchange.head(answer, options), found) { $1.encodeJSON(&$0) }
      }
    }
  }

  static func node(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireSupport(api)
    let options = request.readOptions(exchange)
    let segment = request.query["segment"]
    exchange.read(CoordinateNode(node: request.suffix), options) { answer in
      let found = answer.value.filter { $0.value.isIn(segment) }
      if found.isEmpty { return exchange.empty(ResponseHead(.notFound, .none)) }
      exchange.list(exchange.head(answer, options), found) { $1.encodeJSON(&$0) }
    }
  }
}

extension NodeCoordinate {
  /// Nil matches every segment.
  fileprivate func isIn(_ segment: String?) -> Bool { segment == nil || segment == self.segment }
}
