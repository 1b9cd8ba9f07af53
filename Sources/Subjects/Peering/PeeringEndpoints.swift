import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/peering/`. Peerings belong to one datacenter, so `?dc` has no effect.
extension Endpoints {
  static let peering: [Endpoint] = [
    Endpoint(
      "/v1/peering/token", [],
      Route(
        .post, .servers { _, _ in .peeringWrite }, in: .partition, Peerings.generateToken,
        doc: .init("Generates a token with which another cluster can peer with this one.", needs: "peering:write"))),
    Endpoint(
      "/v1/peering/establish", [],
      Route(
        .post, .servers { _, _ in .peeringWrite }, in: .partition, Peerings.establish,
        doc: .init("Peers with the cluster that generated a token.", needs: "peering:write"))),
    Endpoint(
      "/v1/peering/", [],
      Route(
        .get, .servers { _, _ in .peeringRead }, in: .partition, Peerings.read,
        doc: .init("Shows a peering and the state of its stream.", suffix: ":name", needs: "peering:read")),
      Route(
        .delete, .servers { _, _ in .peeringWrite }, in: .partition, Peerings.delete,
        doc: .init("Ends a peering and removes what was imported from it.", suffix: ":name", needs: "peering:write"))),
    Endpoint(
      "/v1/peerings", [],
      Route(
        .get, .servers { _, _ in .peeringRead }, in: .partition, Peerings.list,
        doc: .init("Lists the peerings.", needs: "peering:read")
      )
    ),
  ]
}

enum Peerings {
  private static func body<Value: Record>(_ type: Value.Type, _ request: borrowing Request) throws(HTTPError) -> Value {
    try request.decode(try request.json(failure: "Body decoding failed: "), DecodingContext(.api))
  }

  private static func name(_ request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("The path names no peering; append its name") }
    return request.suffix
  }

  static func generateToken(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var wanted = try body(PeeringGenerateToken.self, request)
    if wanted.name.isEmpty { throw .badRequest("PeerName is required: it is this cluster's name for the other one") }
    if request.acceptsNamespaces { wanted.partition = request.scope.partitionOrEmpty }
    exchange.write(wanted, datacenter: "") { reply in exchange.json { reply.encodeJSON(&$0) } }
  }

  static func establish(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var wanted = try body(PeeringEstablish.self, request)
    if wanted.name.isEmpty { throw .badRequest("PeerName is required: it is this cluster's name for the other one") }
    if wanted.token.isEmpty { throw .badRequest("PeeringToken is required: generate one in the other cluster") }
    if request.acceptsNamespaces { wanted.partition = request.scope.partitionOrEmpty }
    exchange.write(wanted, datacenter: "") { _ in exchange.json { RPCEmpty().encodeJSON(&$0) } }
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let name = try name(request)
    let options = request.localReadOptions(exchange)
    exchange.read(PeeringRead(name: name), options) { answer in
      guard let peering = answer.value.peering else {
        return exchange.fail(.notFound("Peering not found for \(name.goQuoted)"))
      }
      exchange.json(exchange.head(answer, options)) { peering.complete.encodeJSON(&$0) }
    }
  }

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.localReadOptions(exchange)
    exchange.read(PeeringList(), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value.peerings) { $1.complete.encodeJSON(&$0) }
    }
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(PeeringDelete(name: try name(request), partition: request.scope.partitionOrEmpty), datacenter: "") {
      _ in exchange.empty()
    }
  }
}

extension Request {
  fileprivate func localReadOptions(_ exchange: Exchange) -> QueryOptions {
    var options = readOptions(exchange)
    options.datacenter = ""
    return options
  }
}

extension Peering {
  /// With the parts that JSON shows even if they are empty.
  fileprivate var complete: Peering {
    var peering = self
    peering.streamStatus = streamStatus ?? PeeringStreamStatus()
    peering.remote = remote ?? PeeringRemote()
    return peering
  }
}
