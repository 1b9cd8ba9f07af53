import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulProxySpec
import ProconsulRoutes

/// `/v1/agent/…`: the agent's status, membership and lifecycle.
extension Endpoints {
  private static let agentRead = Route.Authorization.requires { api, _ in .agentRead(api.nodeName) }
  private static let agentWrite = Route.Authorization.requires { api, _ in .agentWrite(api.nodeName) }
  private static let operatorRead = Route.Authorization.requires { _, _ in .operatorRead }
  private static let operatorWrite = Route.Authorization.requires { _, _ in .operatorWrite }

  static let agent: [Endpoint] = [
    Endpoint(
      "/v1/agent/self", [],
      Route(
        .get, agentRead, in: .datacenter, Agent.describe,
        doc: .init("Shows this agent's configuration, membership and statistics.", needs: "agent:read"))),
    Endpoint(
      "/v1/agent/version", [],
      Route(.get, .open, in: .datacenter, Agent.version, doc: .init("Shows the version and build."))),
    Endpoint(
      "/v1/agent/host", [],
      Route(
        .get, operatorRead, in: .datacenter, Agent.host,
        doc: .init("Shows the host's CPU, memory, disk and operating system.", needs: "operator:read"))),
    Endpoint(
      "/v1/agent/requests", .essentialReads,
      Route(
        .get, agentRead, in: .datacenter, Operations.requests,
        doc: .init("Shows the busiest clients and recent slow requests.", needs: "agent:read", isAddition: true))),
    Endpoint(
      "/v1/agent/metrics", [],
      Route(
        .get, agentRead, in: .datacenter, Agent.metrics,
        doc: .init(
          "Returns metrics as JSON, or with `format=prometheus` for Prometheus.", needs: "agent:read",
          parameters: ["format"]))),
    Endpoint(
      "/v1/agent/metrics/stream", [],
      Route(
        .get, agentRead, in: .datacenter, Agent.streamMetrics,
        doc: .init("Streams the metrics of each interval as a line of JSON.", needs: "agent:read"))),
    Endpoint(
      "/v1/agent/connect/proxies", [],
      Route(
        .get, agentRead, in: .namespaceOrAll, Agent.proxies,
        doc: .init(
          "Lists the proxies that get their configuration from this agent.", needs: "agent:read",
          parameters: ["filter"], isAddition: true))),
    Endpoint(
      "/v1/agent/connect/proxy/", [],
      Route(
        .get, .handler, in: .namespace, ProxySnapshots.read,
        doc: .init(
          "Returns a built-in proxy's configuration, including its private key.", suffix: ":id/snapshot",
          needs: "service:write", parameters: ["hash", "changes", "report", "node-name"], isAddition: true)),
      Route(
        .post, .handler, in: .namespace, ProxySnapshots.read,
        doc: .init(
          "Returns the configuration for an unregistered proxy, which the request body describes.",
          suffix: ":id/snapshot",
          needs: "service:write", parameters: ["hash", "changes", "report"], isAddition: true))),
    Endpoint(
      "/v1/agent/monitor", [],
      Route(
        .get, agentRead, in: .datacenter, AgentMonitor.follow,
        doc: .init("Streams the agent's log.", needs: "agent:read", parameters: ["loglevel", "logjson"]))),
    Endpoint(
      "/v1/agent/members", [],
      Route(
        .get, .handler, in: .partition, Agent.members,
        doc: .init(
          "Lists the members of the LAN or WAN gossip pool.", needs: "node:read",
          parameters: ["wan", "segment", "filter"]))),
    Endpoint(
      "/v1/agent/join/", [],
      Route(
        .put, agentWrite, in: .datacenter, Agent.join,
        doc: .init(
          "Joins the gossip pool of the agent at an address.", suffix: ":address", needs: "agent:write",
          parameters: ["wan"]))),
    Endpoint(
      "/v1/agent/leave", [],
      Route(
        .put, agentWrite, in: .datacenter, Agent.leave,
        doc: .init("Leaves the cluster gracefully and stops the agent.", needs: "agent:write"))),
    Endpoint(
      "/v1/agent/force-leave/", [],
      Route(
        .put, operatorWrite, in: .partition, Agent.forceLeave,
        doc: .init(
          "Marks a failed member as left; `prune` removes it entirely.", suffix: ":node", needs: "operator:write",
          parameters: ["wan", "prune"]))),
    Endpoint(
      "/v1/agent/reload", [],
      Route(
        .put, agentWrite, in: .datacenter, Agent.reload, doc: .init("Reloads the configuration.", needs: "agent:write"))
    ),
    Endpoint(
      "/v1/agent/maintenance", [],
      Route(
        .put, .requires { api, _ in .nodeWrite(api.nodeName) }, in: .datacenter, Agent.maintenance,
        doc: .init(
          "Turns maintenance mode on or off for this node.", needs: "node:write", parameters: ["enable", "reason"]))),
    Endpoint(
      "/v1/agent/token/", [],
      Route(
        .put, agentWrite, in: .datacenter, Agent.setToken,
        doc: .init("Sets one of the agent's own tokens.", suffix: ":kind", needs: "agent:write"))),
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
    let proxies = api.control.proxies.filter {
      $0.scope == request.scope || request.scope.isAllNamespaces
    }.filter { !exchange.permissions.in($0.scope).isOutsider }
    filter.select(from: proxies, for: exchange) { found in
      exchange.json { $0.array(found) { $1.encodeJSON(&$0) } }
    }
  }

  static func streamMetrics(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.beginStream(ResponseHead(), .endless)
    let subscription = api.control.streamMetrics { line in
      exchange.loop.execute { exchange.stream(line + "\n") }
    }
    if exchange.isOpen { exchange.onCancel = { subscription.cancel() } } else { subscription.cancel() }
  }

  /// Whether the parameters or the `Accept` header ask for the Prometheus format.
  private static func wantsPrometheus(_ request: borrowing Request) -> Bool {
    if let format = request.query["format"] { return format == "prometheus" }
    guard let accepted = request.incoming.header("accept")?.lowercased() else { return false }
    return accepted.contains("application/openmetrics-text") || accepted.contains("version=0.4.0")
      || accepted.contains("version=0.0.4")
  }

  static func members(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let filter = try FilterParameter<AgentMember>(request)
    if let segment = request.query["segment"], !segment.isEmpty, segment != "_all" {
      throw .server("Network segments are not supported; omit ?segment")
    }
    let permissions = exchange.permissions
    try requireKnownPool(of: request, api)
    guard let members = api.control.members(wan: request.isWAN, in: request.scope) else {
      return exchange.json { $0.null() }
    }
    let visible = Visible(members, permissions) { [.nodeRead($0.name)] }
    filter.select(from: visible.elements, for: exchange) { found in
      var head = ResponseHead()
      head.isFiltered = visible.isFiltered
      exchange.json(head) { $0.array(found) { $1.encodeJSON(&$0) } }
    }
  }

  private static func requireKnownPool(of request: borrowing Request, _ api: API) throws(HTTPError) {
    if request.scope == api.ownScope || api.control.isServer { return }
    throw .badRequest(
      """
      A client agent knows only the members of its own partition, \(api.ownScope.partition.goQuoted); send the \
      request to a server
      """)
  }

  static func join(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.respond(api.control.join(request.suffix, wan: request.isWAN, on: exchange.loop))
  }

  static func leave(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.respond(api.control.leave(on: exchange.loop))
  }

  static func forceLeave(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireKnownPool(of: request, api)
    exchange.respond(
      api.control.forceLeave(
        request.suffix, in: request.scope, wan: request.query.isOn("wan"), prune: request.query.isOn("prune"),
        on: exchange.loop))
  }

  static func reload(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.respond(api.control.reload(on: exchange.loop))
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
      throw .notFound(
        "The agent has no token called \"\(request.suffix)\"; use one of "
          + AgentTokenKind.allCases.map(\.rawValue).joined(separator: ", "))
    }
    exchange.respond(api.control.setToken(kind, update.token, on: exchange.loop))
  }
}

extension Request {
  /// Whether the request is about the WAN pool.
  fileprivate var isWAN: Bool { !(query["wan"] ?? "").isEmpty }
}

/// A new secret for one of the agent's own tokens.
struct AgentTokenUpdate: Record {
  var token = ""

  static let schema = Schema<AgentTokenUpdate>("agent.AgentToken") {
    $0.field("Token", \.token)
  }
}
