import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/operator/enrollment` and `/v1/operator/join-token`.
enum EnrollmentEndpoints {
  private static let changing = "operator:write and acl:write"

  static let all: [Endpoint] = [
    Endpoint(
      "/v1/operator/enrollment", [.metaOnFailure],
      Route(
        .get, .servers, in: .datacenter, status,
        doc: .init(
          "Shows the stage of enrollment, the agent CAs, and the progress of a rotation.", needs: "operator:read",
          isAddition: true)),
      Route(
        .put, .servers, in: .datacenter, change,
        doc: .init(
          "Starts the operation that `change` names: `enable`, `enforce`, `rotate-ca` or `rotate-gossip-key`.",
          needs: changing,
          parameters: ["change"], isAddition: true))),
    Endpoint(
      "/v1/operator/enrollment/machines", [.metaOnFailure],
      Route(
        .get, .servers, in: .datacenter, machines,
        doc: .init(
          "Lists the enrolled machines, and the members that are not enrolled.", needs: "operator:read",
          isAddition: true))),
    Endpoint(
      "/v1/operator/enrollment/expel", [],
      Route(
        .put, .servers, in: .datacenter, expel,
        doc: .init(
          "Expels the `Nodes` of a `Partition`, and replaces the keys that they know unless `KeepKeys` is set.",
          needs: changing, isAddition: true))),
    Endpoint(
      "/v1/operator/join-tokens", [.metaOnFailure],
      Route(
        .get, .servers, in: .datacenter, joinTokens,
        doc: .init("Lists the join tokens, without their secrets.", needs: "operator:read", isAddition: true)),
      Route(
        .put, .servers, in: .datacenter, createJoinToken,
        doc: .init(
          "Creates a join token, with the optional fields `Server`, `TTL`, `MaxUses`, `Node`, `Partition`, `Addresses`, "
            + "`Description` and `ForgetAfter`, which makes it ephemeral.", needs: changing, isAddition: true))),
    Endpoint(
      "/v1/operator/join-token/", [],
      Route(
        .delete, .servers, in: .datacenter, revokeJoinToken,
        doc: .init("Revokes a join token.", suffix: ":id", needs: changing, isAddition: true))),
  ]

  private static func status(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(EnrollmentStatusGet(), options) { answer in
      exchange.json(exchange.head(answer, options)) { answer.value.encodeJSON(&$0) }
    }
  }

  private static func change(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let name = request.query["change"] ?? ""
    if name == "enable" {
      return exchange.write(EnrollmentEnable(), datacenter: request.datacenter) { exchange.bool($0) }
    }
    guard let change = KeyChange(rawValue: name) else {
      throw .badRequest("?change must be enable, enforce, rotate-ca or rotate-gossip-key")
    }
    exchange.write(KeyChangeBegin(change: change), datacenter: request.datacenter) { exchange.bool(true) }
  }

  private static func machines(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(MachineList(), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  private static func expel(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let order: ExpulsionOrder = try body(of: request)
    exchange.write(MachineExpel(order: order), datacenter: request.datacenter) { expulsion in
      exchange.json { expulsion.encodeJSON(&$0) }
    }
  }

  private static func joinTokens(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(JoinTokenList(), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  private static func createJoinToken(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let order: JoinTokenOrder = try body(of: request)
    if let problem = order.problem { throw .badRequest(problem) }
    exchange.write(JoinTokenCreate(order: order), datacenter: request.datacenter) { created in
      exchange.json { created.encodeJSON(&$0) }
    }
  }

  private static func revokeJoinToken(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(JoinTokenRevoke(id: request.suffix), datacenter: request.datacenter) { isKnown in
      if isKnown { exchange.bool(true) } else { exchange.fail(.notFound("There is no join token with this ID")) }
    }
  }

  /// Decodes the body. These routes apply to the whole datacenter, so `Partition` is an ordinary field. Unknown fields,
  /// such as a misspelled limit, are rejected.
  private static func body<Order: Record>(of request: Request) throws(HTTPError) -> Order {
    try request.decode(request.json(), DecodingContext(.api, refusesUnknown: true))
  }
}
