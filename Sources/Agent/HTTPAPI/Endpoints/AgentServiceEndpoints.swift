import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulRoutes

/// `/v1/agent/service…`: the services of this agent.
extension Endpoints {
  static let agentServices: [Endpoint] = [
    Endpoint(
      "/v1/agent/services", [],
      Route(
        .get, .handler, in: .namespaceOrAll, AgentServices.list,
        doc: .init("Lists the services registered with this agent.", needs: "service:read", parameters: ["filter"]))),
    Endpoint(
      "/v1/agent/service/", [],
      Route(
        .get, .handler, in: .namespace, AgentServices.one,
        doc: .init(
          "Shows a local instance. With `hash`, blocks until the instance changes.", suffix: ":id",
          needs: "service:read",
          parameters: ["hash"]))),
    Endpoint(
      "/v1/agent/service/register", [],
      Route(
        .put, .handler, in: .namespace, AgentServices.register,
        doc: .init(
          "Registers a service and its checks with this agent.", needs: "service:write",
          parameters: ["replace-existing-checks"]))),
    Endpoint(
      "/v1/agent/service/deregister/", .removes,
      Route(
        .put, .handler, in: .namespace, AgentServices.deregister,
        doc: .init("Removes a service and its checks from this agent.", suffix: ":id", needs: "service:write"))),
    Endpoint(
      "/v1/agent/service/maintenance/", [],
      Route(
        .put, .handler, in: .namespace, AgentServices.maintenance,
        doc: .init(
          "Turns maintenance mode on or off for a local instance.", suffix: ":id", needs: "service:write",
          parameters: ["enable", "reason"]))),
  ]
}

enum AgentServices {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let filter = try FilterParameter<NodeService>(request)
    let visible = Visible(
      exchange.localAgents.map { Visible($0.agent.services(), $0.permissions) { [.serviceRead($0.service)] } })
    filter.select(from: visible.elements, for: exchange) { found in
      let datacenter = api.local.datacenter
      var head = ResponseHead()
      head.isFiltered = visible.isFiltered
      exchange.json(head) { writer in
        writer.beginObject()
        for service in found {
          writer.member(exchange.key(service.id, in: service.scope))
          AgentService(service, datacenter: datacenter).encodeJSON(&writer)
        }
        writer.endObject()
      }
    }
  }

  /// Responds immediately or, given `?hash`, once the service's content hash differs.
  static func one(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = request.suffix
    let datacenter = api.local.datacenter
    let waiting = exchange.local.service(
      id, hash: request.query["hash"] ?? "", wait: .nanoseconds(request.options.maxTime.nanoseconds), on: exchange.loop
    ) { found in
      guard let found else { return exchange.fail(.notFound("unknown service ID: \(id)")) }
      do throws(HTTPError) {
        try exchange.permissions.require(.serviceRead(found.service.service))
        var head = ResponseHead()
        head.headers = [("X-Consul-Contenthash", found.contentHash)]
        exchange.json(head) {
          AgentService(found.service, datacenter: datacenter, contentHash: found.contentHash).encodeJSON(&$0)
        }
      } catch {
        exchange.fail(error)
      }
    }
    guard exchange.isOpen else { return }
    exchange.pending = waiting
    if let name = exchange.local.service(id)?.service { exchange.needs(.serviceRead(name)) }
  }

  static func register(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var definition = try request.decode(ServiceDefinition.self, DecodingContext(.registration, refusesUnknown: true))
    definition.scope = request.scope
    let registration: ServiceRegistration
    do throws(LocalAgentError) {
      registration = try exchange.local.registration(definition)
    } catch {
      throw error.httpError
    }
    for permission in exchange.local.permissions(for: registration) { try exchange.permissions.require(permission) }
    let replaces = request.query["replace-existing-checks"].map { $0.isEmpty || Bool(goText: $0) == true } ?? false
    let local: LocalAgent
    do throws(LocalAgentError) {
      local = try api.local.registering(in: request.scope)
    } catch {
      throw error.httpError
    }
    local.register(registration, token: exchange.token, replacesChecks: replaces, on: exchange.loop) {
      exchange.done($0)
    }
  }

  static func deregister(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = request.suffix
    try requirePermission(api, id, exchange)
    exchange.local.deregisterService(id, on: exchange.loop) { exchange.done($0) }
  }

  static func maintenance(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = request.suffix
    if id.isEmpty { throw LocalAgentError.serviceIDMissing.httpError }
    let enabled = try request.enableParameter()
    try requirePermission(api, id, exchange)
    exchange.local.setServiceMaintenance(
      id, enabled, reason: request.query["reason"] ?? "", token: exchange.token, on: exchange.loop
    ) { exchange.done($0) }
  }

  private static func requirePermission(_ api: API, _ id: String, _ exchange: Exchange) throws(HTTPError) {
    let permission: Permission
    do throws(LocalAgentError) { permission = try exchange.local.permission(forService: id) } catch {
      throw error.httpError
    }
    try exchange.permissions.require(permission)
  }
}

extension Request {
  /// Whether to turn maintenance mode on or off.
  func enableParameter() throws(HTTPError) -> Bool {
    guard let text = query["enable"] else { throw .badRequest("?enable is missing; add enable=true or enable=false") }
    guard let value = Bool(goText: text) else {
      throw .badRequest("?enable \"\(text)\" is not a boolean; use true or false")
    }
    return value
  }
}

extension Exchange {
  /// Responds with the result of a change to local services or checks.
  func done(_ result: Result<Void, LocalAgentError>) {
    switch result {
    case .success: empty()
    case .failure(let error): fail(error.httpError)
    }
  }
}
