import ProconsulHTTPServer
import Model
import ProconsulKernel
import ProconsulRoutes

/// `/v1/operator/throttles`.
enum ThrottleEndpoints {
  static let all: [Endpoint] = [
    Endpoint(
      "/v1/operator/throttles", [.metaOnFailure, .essentialReads],
      Route(
        .get, .servers, in: .datacenter, list,
        doc: .init("Lists the tokens and addresses that are throttled.", needs: "operator:read", isAddition: true)),
      Route(
        .put, .servers, in: .datacenter, set,
        doc: .init(
          "Limits a token (`AccessorID`) or an IP `Address` to `Rate` requests per second at each server.",
          needs: "operator:write", isAddition: true)),
      Route(
        .delete, .servers, in: .datacenter, delete,
        doc: .init(
          "Removes the throttle of a token or an address.", needs: "operator:write",
          parameters: ["accessor", "address"],
          isAddition: true)))
  ]

  private static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(ThrottleList(), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  private static func set(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try apply(ThrottleApply(throttle: request.decode(Throttle.self)), request, exchange)
  }

  private static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var throttle = Throttle()
    throttle.accessorID = request.query["accessor"] ?? ""
    throttle.address = request.query["address"] ?? ""
    try apply(ThrottleApply(throttle: throttle, deletes: true), request, exchange)
  }

  private static func apply(_ write: ThrottleApply, _ request: borrowing Request, _ exchange: Exchange)
    throws(HTTPError)
  {
    guard write.throttle.target != nil else { throw .badRequest(ThrottleApply.missingTarget) }
    guard write.deletes || write.throttle.rate >= 1 else { throw .badRequest(ThrottleApply.missingRate) }
    exchange.write(write, datacenter: request.datacenter) { isDone in exchange.json { $0.bool(isDone) } }
  }
}
