import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/health/`: checks, and instances together with theirs.
extension Endpoints {
  private static let read: Endpoint.Traits = [.consistency, .metaOnFailure]

  static let health: [Endpoint] = [
    Endpoint(
      "/v1/health/node/", read,
      Route(
        .get, .servers, in: .namespaceOrAll, Health.node,
        doc: .init(
          "Lists the checks of a node.", suffix: ":node", needs: "node:read, service:read",
          parameters: ["peer", "filter"]))),
    Endpoint(
      "/v1/health/checks/", read,
      Route(
        .get, .servers, in: .namespaceOrAll, Health.checks,
        doc: .init(
          "Lists the checks of a service.", suffix: ":service", needs: "service:read and node:read",
          parameters: ["near", "node-meta", "peer", "filter"]))),
    Endpoint(
      "/v1/health/state/", read,
      Route(
        .get, .servers, in: .namespaceOrAll, Health.state,
        doc: .init(
          "Lists the checks in a state, or all for `any`.", suffix: ":state", needs: "node:read, service:read",
          parameters: ["near", "node-meta", "peer", "filter"]))),
    Endpoint(
      "/v1/health/service/", .consistency,
      Route(
        .get, .servers, in: .namespace, Health.service,
        doc: .init(
          "Lists the instances of a service with their nodes and checks.", suffix: ":service",
          needs: "service:read and node:read",
          parameters: [
            "passing", "tag", "near", "node-meta", "peer", "sameness-group", "sg", "merge-central-config", "filter",
            "cached",
          ]))),
    Endpoint(
      "/v1/health/services", [.consistency, .takesManyNames],
      Route(
        .get, .servers, in: .namespaceOrAll, Health.services,
        doc: .init(
          "Lists the instances of all services, or of the named services, with their nodes and checks.",
          needs: "service:read and node:read", parameters: ["service", "passing", "peer", "filter"], isAddition: true))),
    Endpoint(
      "/v1/health/connect/", .consistency,
      Route(
        .get, .servers, in: .namespace, Health.connect,
        doc: .init(
          "Lists the proxies and mesh-native instances of a service with their checks.", suffix: ":service",
          needs: "service:read and node:read",
          parameters: [
            "passing", "tag", "near", "node-meta", "peer", "sameness-group", "sg", "merge-central-config", "filter",
            "cached",
          ]))),
    Endpoint(
      "/v1/health/ingress/", .consistency,
      Route(
        .get, .servers, in: .namespace, Health.ingress,
        doc: .init(
          "Lists the ingress gateways for a service with their checks.", suffix: ":service",
          needs: "service:read and node:read",
          parameters: ["passing", "tag", "near", "node-meta", "peer", "merge-central-config", "filter", "cached"]))),
  ]
}

package enum Health {
  // MARK: checks

  static func node(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no node; append the node's name") }
    try sendChecks(HealthNodeChecks(node: request.suffix, peer: request.peer), options, request, exchange)
  }

  static func checks(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no service; append the service's name") }
    let query = HealthServiceChecks(service: request.suffix, selection: request.selection(api), peer: request.peer)
    try sendChecks(query, options, request, exchange)
  }

  static func state(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no state; append passing, warning, critical or any") }
    let query = HealthChecksInState(status: request.suffix, selection: request.selection(api), peer: request.peer)
    try sendChecks(query, options, request, exchange)
  }

  private static func sendChecks<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, _ request: borrowing Request, _ exchange: Exchange
  ) throws(HTTPError) where Query.Reply == [Row<HealthCheck>] {
    let filter = try FilterParameter<HealthCheck>(request)
    exchange.read(query, options) { answer in
      filter.select(from: answer.value, as: { $0.value }, for: exchange) { found in
        exchange.list(exchange.head(answer, options), .records, found) { $1.encodeJSON(&$0) }
      }
    }
  }

  // MARK: instances

  static func service(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try instances(request, exchange)
  }

  static func connect(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try instances(request, exchange, connect: true)
  }

  /// The ingress gateways for a service.
  static func ingress(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try instances(request, exchange, ingress: true)
  }

  private static func instances(
    _ request: borrowing Request, _ exchange: Exchange, connect: Bool = false, ingress: Bool = false
  ) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no service; append the service's name") }
    let onlyPassing = try passingOnly(request)
    let filter = try FilterParameter<HealthEntry>(request)
    var query = HealthServiceNodes(
      service: request.suffix, tags: request.query.all("tag"), connect: connect,
      selection: request.selection(exchange.api))
    query.ingress = ingress
    query.peer = request.peer
    query.mergesConfiguration = request.mergesConfiguration
    if !request.query.isEmpty,
      let group = ["sameness-group", "sg"].compactMap({ request.query[$0] }).first(where: { !$0.isEmpty })
    {
      if !query.peer.isEmpty { throw .badRequest("?peer conflicts with ?sameness-group; remove one of them") }
      if onlyPassing { query.health = .passing }
      return exchange.readCached(GroupServiceNodes(query, group: group), options) { answer in
        guard let instances = answer.value else {
          return exchange.failRead(.notFound("There is no sameness group \(group.goQuoted)"))
        }
        filter.select(from: instances, as: { HealthEntry($0) }, for: exchange) { found in
          exchange.list(exchange.head(answer, options), found) { $1.encodeHealth(&$0) }
        }
      }
    }
    // A server reads its own state instead of streaming, and only reports streaming in the header.
    let isLikeStreamed =
      exchange.api.settings.usesStreaming && !exchange.api.cache.hasStreams && query.canBeStreamed
      && (options.minIndex > 0 || options.cache != nil)
    exchange.readCached(query, options) { answer in
      filter.select(from: answer.value, as: { HealthEntry($0) }, for: exchange) { found in
        var found = found
        var head = exchange.head(answer, options, isStreamed: answer.isStreamed || isLikeStreamed)
        if onlyPassing, !found.arePassing {
          let (positions, isDegraded) = found.discoverable(onlyPassing: true)
          found = positions.map { found[$0] }
          if isDegraded { head.headers.append(("X-Consul-Discovery-Degraded", "true")) }
        }
        exchange.list(head, .health, found) { $1.encodeHealth(&$0) }
      }
    }
  }

  static func services(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let onlyPassing = try passingOnly(request)
    let filter = try FilterParameter<HealthEntry>(request)
    var query = HealthOfServices()
    query.names = request.query.all("service")
    query.peer = request.peer
    query.filter = request.query["filter"] ?? ""
    if query.names.contains("") {
      throw .badRequest("?service is empty; name a service, or omit it to list all services")
    }
    if query.names.count > HealthOfServices.namesMax {
      throw .badRequest("?service is given more than \(HealthOfServices.namesMax) times; use ?filter instead")
    }
    exchange.read(query, options) { answer in
      filter.select(from: answer.value, as: { HealthEntry($0) }, for: exchange) { found in
        let shown = onlyPassing && !found.arePassing ? found.passingOfEachService : found
        exchange.list(exchange.head(answer, options), .health, shown) { $1.encodeHealth(&$0) }
      }
    }
  }

  /// `passing` without a value means yes.
  static func passingOnly(_ request: borrowing Request) throws(HTTPError) -> Bool {
    guard !request.query.isEmpty, let text = request.query["passing"] else { return false }
    if text.isEmpty { return true }
    guard let value = Bool(goText: text) else {
      throw .badRequest("?passing is not a boolean; use true, false or no value")
    }
    return value
  }
}
