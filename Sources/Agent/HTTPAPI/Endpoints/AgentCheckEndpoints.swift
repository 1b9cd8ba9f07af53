import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulLocalAgent
import ProconsulRoutes

/// `/v1/agent/check…`: the checks of this agent.
extension Endpoints {
  static let agentChecks: [Endpoint] = [
    Endpoint(
      "/v1/agent/checks", [],
      Route(
        .get, .handler, in: .namespaceOrAll, AgentChecks.list,
        doc: .init(
          "Lists the checks registered with this agent.", needs: "service:read or node:read", parameters: ["filter"]))),
    Endpoint(
      "/v1/agent/check/register", [],
      Route(
        .put, .handler, in: .namespace, AgentChecks.register,
        doc: .init("Registers a check with this agent.", needs: "service:write or node:write"))),
    Endpoint(
      "/v1/agent/check/deregister/", .removes,
      Route(
        .put, .handler, in: .namespace, AgentChecks.deregister,
        doc: .init("Removes a check from this agent.", suffix: ":id", needs: "service:write or node:write"))),
    Endpoint(
      "/v1/agent/check/pass/", .essentialUpdates,
      Route(
        .put, .handler, in: .namespace, AgentChecks.report(.passing),
        doc: .init(
          "Sets a TTL check to passing.", suffix: ":id", needs: "service:write or node:write", parameters: ["note"]))),
    Endpoint(
      "/v1/agent/check/warn/", .essentialUpdates,
      Route(
        .put, .handler, in: .namespace, AgentChecks.report(.warning),
        doc: .init(
          "Sets a TTL check to warning.", suffix: ":id", needs: "service:write or node:write", parameters: ["note"]))),
    Endpoint(
      "/v1/agent/check/fail/", .essentialUpdates,
      Route(
        .put, .handler, in: .namespace, AgentChecks.report(.critical),
        doc: .init(
          "Sets a TTL check to critical.", suffix: ":id", needs: "service:write or node:write", parameters: ["note"]))),
    Endpoint(
      "/v1/agent/check/update/", .essentialUpdates,
      Route(
        .put, .handler, in: .namespace, AgentChecks.update,
        doc: .init(
          "Sets the status and output of a TTL check from the body.", suffix: ":id",
          needs: "service:write or node:write"))),
  ]
}

enum AgentChecks {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var all = exchange.localAgents.map { (checks: $0.agent.checks(), permissions: $0.permissions) }
    if !exchange.localAgents.contains(where: \.agent.scope.isDefaultNamespace) {
      all.insert((api.local.checks().filter(\.serviceID.isEmpty), exchange.permissions.in(api.ownScope)), at: 0)
    }
    let visible = Visible(
      all.map {
        Visible($0.checks, $0.permissions) {
          $0.serviceName.isEmpty ? [.nodeRead($0.node)] : [.serviceRead($0.serviceName)]
        }
      })
    // Like Consul, do not validate the filter if there are no checks.
    let filter = all.allSatisfy(\.checks.isEmpty) ? FilterParameter<HealthCheck>() : try FilterParameter(request)
    filter.select(from: visible.elements, for: exchange) { found in
      var head = ResponseHead()
      head.isFiltered = visible.isFiltered
      exchange.json(head) { writer in
        writer.beginObject()
        for check in found {
          writer.member(exchange.key(check.checkID, in: check.scope))
          check.encodeJSON(&writer)
        }
        writer.endObject()
      }
    }
  }

  static func register(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let definition = try request.decode(CheckDefinition.self, DecodingContext(.registration, refusesUnknown: true))
    let local = definition.serviceID.isEmpty ? api.local : exchange.local
    let registration: CheckRegistration
    let permissions: [Permission]
    do throws(LocalAgentError) {
      registration = try local.registration(definition)
      permissions = try local.permissions(for: registration)
    } catch {
      throw error.httpError
    }
    for permission in permissions { try exchange.permissions.require(permission) }
    local.register(registration, token: exchange.token, on: exchange.loop) { exchange.done($0) }
  }

  static func deregister(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = request.suffix
    try requirePermission(api, id, exchange)
    local(for: id, exchange).deregisterCheck(id, on: exchange.loop) { exchange.done($0) }
  }

  /// The handler for `pass`, `warn` and `fail`.
  static func report(_ status: CheckStatus) -> Route.Handler {
    { (api, request, exchange) throws(HTTPError) in
      try set(status.rawValue, output: request.query["note"] ?? "", api, request, exchange)
    }
  }

  static func update(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let update = try request.decode(CheckUpdate.self)
    guard let status = CheckStatus(rawValue: update.status), status != .maintenance else {
      throw LocalAgentError.updateStatusInvalid(update.status).httpError
    }
    try set(status.rawValue, output: update.output, api, request, exchange)
  }

  private static func set(
    _ status: String, output: String, _ api: API, _ request: borrowing Request, _ exchange: Exchange
  ) throws(HTTPError) {
    try requirePermission(api, request.suffix, exchange)
    do throws(LocalAgentError) {
      try local(for: request.suffix, exchange).updateTTL(
        check: request.suffix, status: status, output: output, on: exchange.loop
      ) {
        exchange.empty()
      }
    } catch {
      throw error.httpError
    }
  }

  /// The local agent that owns a check. Node checks are found from any namespace, because a client may send its
  /// namespace with every request.
  private static func local(for id: String, _ exchange: Exchange) -> LocalAgent {
    let own = exchange.local
    return own.check(id) == nil && exchange.api.local.check(id)?.serviceID.isEmpty == true ? exchange.api.local : own
  }

  private static func requirePermission(_ api: API, _ id: String, _ exchange: Exchange) throws(HTTPError) {
    let permission: Permission
    do throws(LocalAgentError) { permission = try local(for: id, exchange).permission(forCheck: id) } catch {
      throw error.httpError
    }
    try exchange.permissions.require(permission)
  }
}

/// The body of a TTL check update.
struct CheckUpdate: Record {
  var status = ""
  var output = ""

  static let schema = Schema<CheckUpdate>("agent.checkUpdate") {
    $0.field("Status", \.status)
    $0.field("Output", \.output)
  }
}
