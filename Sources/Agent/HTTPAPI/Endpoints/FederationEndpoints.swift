import Model
import ProconsulFederation
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// The mesh gateways that each datacenter has published.
enum FederationEndpoints {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(FederationStateList(), options) { answer in
      exchange.json(exchange.head(answer, options)) { writer in writer.array(answer.value) { $1.encodeJSON(&$0) } }
    }
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no datacenter; append its name") }
    exchange.read(FederationStateGet(of: request.suffix), options) { answer in
      guard answer.value != nil else { return exchange.empty(ResponseHead(.notFound, .none)) }
      var reply = IndexedReply<FederationStateContent>(answer.value)
      reply.meta.index = answer.index
      reply.meta.knownLeader = answer.knownLeader
      exchange.json(exchange.head(answer, options)) { reply.encodeJSON(&$0) }
    }
  }
}
