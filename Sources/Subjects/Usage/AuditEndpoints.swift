import Basics
import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes

/// `/v1/connect/intentions/audit`, and the route on which the built-in proxy reports.
enum AuditEndpoints {
  static let all: [Endpoint] = [
    Endpoint(
      "/v1/connect/intentions/audit", [],
      Route(
        .get, .servers, in: .namespaceOrAll, list,
        doc: .init(
          "Lists the calls that the denials in audit mode would block, in all datacenters.", needs: "intention:read",
          isAddition: true)),
      Route(
        .put, .servers, in: .namespaceOrAll, allow,
        doc: .init("Writes the intention that allows an audited call.", needs: "intention:write", isAddition: true))),
    Endpoint(
      "/v1/agent/connect/audit", [],
      Route(
        .post, .handler, in: .datacenter, report,
        doc: .init("Receives a proxy's report of audited calls.", needs: "service:write", isAddition: true))),
  ]

  private static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.readEverywhere(AuditedCallList(), request.readOptions(exchange)) { parts, missing in
      var all = AuditReport(joining: parts)
      all.gaps.missingDatacenters = missing
      all.gaps.caveats += AuditBlindSpot.caveats(all.blindSpots, now: WallClock.now())
      exchange.json { all.encodeJSON(&$0) }
    }
  }

  private static func allow(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let call = try request.decode(AuditedCall.self)
    guard call.isValid, call.destination.scope.nameProblem == nil, api.hasTenancy || call.destination.scope.isDefault
    else {
      throw .badRequest("The body must be one of the calls that GET on this route lists")
    }
    guard !request.namesScope || request.scope.isAllNamespaces || request.scope == call.destination.scope else {
      throw .badRequest("The destination of the call is not in the namespace of the request")
    }
    exchange.write(AuditedCallAllow(call: call), in: call.destination.scope, datacenter: request.datacenter) {
      isWritten in
      exchange.json { writer in
        writer.beginObject()
        writer.member("Written")
        writer.bool(isWritten)
        writer.endObject()
      }
    }
  }

  private static func report(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let permissions = exchange.permissions
    guard let calls = try? [AuditedCall](from: request.json(), DecodingContext(.api)), calls.allSatisfy(\.isValid)
    else {
      throw .badRequest("The body is not a list of audited calls")
    }
    for call in calls { try permissions.in(call.destination.scope).require(.serviceWrite(call.destination.name)) }
    for call in calls { api.components[AuditJournal.self]?.note(call, token: exchange.token) }
    exchange.empty()
  }
}
