import Model
import NIOCore
import ProconsulAuthorization
import ProconsulKernel
import ProconsulProxySpec
import ProconsulRoutes

/// `/v1/agent/…`: the agent itself, its members and its life.
extension Endpoints {
  private static let agentRead = Route.Authorisation.requires { api, _ in .agentRead(api.nodeName) }
  private static let agentWrite = Route.Authorisation.requires { api, _ in .agentWrite(api.nodeName) }
  private static let operatorRead = Route.Authorisation.requires { _, _ in .operatorRead }
  private static let operatorWrite = Route.Authorisation.requires { _, _ in .operatorWrite }

  static let agent: [Endpoint] = [
    Endpoint("/v1/agent/self", [], Route(.get, agentRead, Agent.describe)),
    Endpoint("/v1/agent/version", [], Route(.get, .open, Agent.version)),
    Endpoint("/v1/agent/host", [], Route(.get, operatorRead, Agent.host)),
    Endpoint("/v1/agent/requests", [], Route(.get, agentRead, Operations.requests)),
    Endpoint("/v1/agent/metrics", [], Route(.get, agentRead, Agent.metrics)),
    Endpoint("/v1/agent/metrics/stream", [], Route(.get, agentRead, Agent.streamMetrics)),
    Endpoint("/v1/agent/connect/proxies", [], Route(.get, agentRead, Agent.proxies)),
    Endpoint(
      "/v1/agent/connect/proxy/", [], Route(.get, .asks, Agent.proxySnapshot), Route(.post, .asks, Agent.proxySnapshot)),
    Endpoint("/v1/agent/monitor", [], Route(.get, agentRead, AgentMonitor.follow)),
    Endpoint("/v1/agent/members", [], Route(.get, .asks, Agent.members)),
    Endpoint("/v1/agent/join/", [], Route(.put, agentWrite, Agent.join)),
    Endpoint("/v1/agent/leave", [], Route(.put, agentWrite, Agent.leave)),
    Endpoint("/v1/agent/force-leave/", [], Route(.put, operatorWrite, Agent.forceLeave)),
    Endpoint("/v1/agent/reload", [], Route(.put, agentWrite, Agent.reload)),
    Endpoint(
      "/v1/agent/maintenance", [],
      Route(.put, .requires { api, _ in .nodeWrite(api.nodeName) }, Agent.maintenance)),
    Endpoint("/v1/agent/token/", [], Route(.put, agentWrite, Agent.setToken)),
  ]
}

enum Agent {
  static func describe(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.json { api.control.describe(&$0) }
  }

  static func version(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.json { api.control.version.encodeJSON(&$0) }
  }

  static func host(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.json { api.control.describeHost(&$0) }
  }

  static func metrics(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard wantsPrometheus(request) else { return exchange.json { api.control.describeMetrics(&$0) } }
    guard let text = api.control.prometheusMetrics else {
      var head = ResponseHead()
      head.headers = [("X-Consul-Reason", "Prometheus is not enabled since its retention time is not positive")]
      return exchange.empty(head)
    }
    exchange.text(ResponseHead(.ok, .other("text/plain; version=0.0.4; charset=utf-8")), text)
  }

  static func proxies(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let filter = try FilterParameter<ConnectedProxy>(request)
    filter.select(from: api.control.proxies, for: exchange) { found in
      exchange.json { $0.array(found) { $1.encodeJSON(&$0) } }
    }
  }

  /// `ID/snapshot`: what a proxy has to do, with the key of its certificate.
  static func proxySnapshot(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let path = request.suffix
    guard path.hasSuffix("/snapshot") else { throw .notFound("unknown path: \(path)") }
    let id = String(path.dropLast("/snapshot".count))
    // A proxy that is not registered describes itself. It learns nothing that registering would not tell it.
    let unregistered = request.method == .post ? try request.decode(NodeService.self) : nil
    if let problem = unregistered.flatMap({ $0.problemText ?? PartLimits.problem($0) }) { throw .badRequest(problem) }
    guard let service = unregistered ?? api.local.service(id) else { throw .notFound("unknown service ID: \(id)") }
    let permission = Permission.serviceWrite(service.representedService ?? service.service)
    try exchange.rights.require(permission)
    if service.representedService == nil { throw .notFound("service \(id) is no proxy") }
    if let text = request.query["report"] {
      guard let report = try? ProxyReport(json: text.utf8) else { throw .badRequest("the report cannot be read") }
      api.control.note(ConnectedProxy(id: id, of: service, report))
    }
    let call = api.control.snapshot(
      ofProxy: id, unregistered: unregistered, hash: request.query["hash"] ?? "", token: exchange.token,
      wait: BlockingTime.timeout(request.options.maxTime), on: exchange.loop
    ) { found in
      do throws(HTTPError) { try exchange.rights.require(permission) } catch { return exchange.fail(error) }
      guard let found else { return exchange.fail(.server("the configuration of \(id) is not known yet")) }
      var head = ResponseHead()
      head.headers = [("X-Consul-Contenthash", found.hash)]
      found.json.withUnsafeBytes { exchange.bytes(head, $0) }
    }
    exchange.needs(permission)
    exchange.follow(call)
  }

  static func streamMetrics(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.beginStream(ResponseHead(), .endless)
    let subscription = api.control.streamMetrics { line in
      exchange.loop.execute { exchange.stream(line + "\n") }
    }
    if exchange.isOpen { exchange.onCancel = { subscription.cancel() } } else { subscription.cancel() }
  }

  /// Scrapers of Prometheus say it in one of these ways.
  private static func wantsPrometheus(_ request: borrowing Request) -> Bool {
    if let format = request.query["format"] { return format == "prometheus" }
    guard let accepted = request.incoming.header("accept")?.lowercased() else { return false }
    return accepted.contains("application/openmetrics-text") || accepted.contains("version=0.4.0")
      || accepted.contains("version=0.0.4")
  }

  static func members(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let filter = try FilterParameter<AgentMember>(request)
    if let segment = request.query["segment"], !segment.isEmpty, segment != "_all" {
      throw .server("Network segments are not supported in this version of Consul")
    }
    let rights = exchange.rights
    guard let members = api.control.members(wan: request.isWAN) else { return exchange.json { $0.null() } }
    let visible = Visible(members, rights) { [.nodeRead($0.name)] }
    filter.select(from: visible.elements, for: exchange) { found in
      var head = ResponseHead()
      head.isFiltered = visible.isFiltered
      exchange.json(head) { $0.array(found) { $1.encodeJSON(&$0) } }
    }
  }

  static func join(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.answer(api.control.join(request.suffix, wan: request.isWAN, on: exchange.loop))
  }

  static func leave(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.answer(api.control.leave(on: exchange.loop))
  }

  static func forceLeave(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.answer(
      api.control.forceLeave(
        request.suffix, wan: request.query.has("wan"), prune: request.query.has("prune"), on: exchange.loop))
  }

  static func reload(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.answer(api.control.reload(on: exchange.loop))
  }

  static func maintenance(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let enabled = try request.enableParameter()
    api.local.setNodeMaintenance(
      enabled, reason: request.query["reason"] ?? "", token: exchange.token, on: exchange.loop
    ) { exchange.done($0) }
  }

  static func setToken(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    if !api.settings.aclEnabled { throw HTTPError(.unauthorized, MatchedPhrase.aclDisabled) }
    let update = try request.decode(AgentTokenUpdate.self)
    guard let kind = AgentTokenKind(path: request.suffix) else {
      throw .notFound("Token \"\(request.suffix)\" is unknown")
    }
    exchange.answer(api.control.setToken(kind, update.token, on: exchange.loop))
  }
}

extension Request {
  /// Whether a request is about the pool of servers that spans datacenters.
  fileprivate var isWAN: Bool { !(query["wan"] ?? "").isEmpty }
}

/// A new secret for one of the agent's own tokens.
struct AgentTokenUpdate: Record {
  var token = ""

  init() {}

  static let schema = Schema<AgentTokenUpdate>("agent.AgentToken") {
    $0.field("Token", \.token)
  }
}
