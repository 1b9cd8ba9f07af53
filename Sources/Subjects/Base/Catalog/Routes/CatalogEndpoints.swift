import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/catalog/`: nodes and services as the servers know them.
extension Endpoints {
  private static let read: Endpoint.Traits = [.consistency, .metaOnFailure]
  private static let serviceNodes: CallCounters.Names = {
    var names: CallCounters.Names = "catalog_service_nodes"
    // Consul has two names for these failures.
    names.errorPrefixes.append("client.api.error")
    return names
  }()

  static let catalog: [Endpoint] = [
    Endpoint(
      "/v1/catalog/register", [], countedAs: "catalog_register",
      Route(
        .put, .servers, in: .namespace, Catalog.register,
        doc: .init("Writes a node, service or check directly to the catalog.", needs: "node:write, service:write"))),
    Endpoint(
      "/v1/catalog/deregister", .sweeps, countedAs: "catalog_deregister",
      Route(
        .put, .servers, in: .namespace, Catalog.deregister,
        doc: .init("Removes a node, service or check from the catalog.", needs: "node:write or service:write"))),
    Endpoint(
      "/v1/catalog/maintenance/", .sweeps,
      Route(
        .put, .servers, in: .namespace, Catalog.maintenance,
        doc: .init(
          "Starts or ends maintenance of a node or an instance, without involving its agent.", suffix: ":node",
          needs: "node:write or service:write", parameters: ["enable", "service-id", "reason"], isAddition: true))),
    Endpoint(
      "/v1/catalog/datacenters", [], countedAs: "catalog_datacenters",
      Route(
        .get, .open, in: .datacenter, Catalog.datacenters,
        doc: .init("Lists the known datacenters.", parameters: ["cached"]))),
    Endpoint(
      "/v1/catalog/nodes", read, countedAs: "catalog_nodes",
      Route(
        .get, .servers, in: .partition, Catalog.nodes,
        doc: .init("Lists nodes.", needs: "node:read", parameters: ["near", "node-meta", "peer", "filter"]))),
    Endpoint(
      "/v1/catalog/services", read, countedAs: "catalog_services",
      Route(
        .get, .servers, in: .namespace, Catalog.services,
        doc: .init(
          "Lists service names with their tags.", needs: "service:read",
          parameters: ["node-meta", "peer", "filter", "cached"]))
    ),
    Endpoint(
      "/v1/catalog/service/", read, countedAs: serviceNodes,
      Route(
        .get, .servers, in: .namespace, Catalog.service,
        doc: .init(
          "Lists the instances of a service.", suffix: ":service", needs: "service:read and node:read",
          parameters: ["passing", "tag", "near", "node-meta", "peer", "merge-central-config", "filter", "cached"]))),
    Endpoint(
      "/v1/catalog/connect/", read, countedAs: serviceNodes,
      Route(
        .get, .servers, in: .namespace, Catalog.connect,
        doc: .init(
          "Lists the proxies and mesh-native instances of a service.", suffix: ":service",
          needs: "service:read and node:read",
          parameters: ["passing", "tag", "near", "node-meta", "peer", "merge-central-config", "filter", "cached"]))),
    Endpoint(
      "/v1/catalog/node/", read, countedAs: "catalog_node_services",
      Route(
        .get, .servers, in: .namespace, Catalog.node,
        doc: .init(
          "Shows a node with its services, keyed by ID.", suffix: ":node", needs: "node:read and service:read",
          parameters: ["peer", "merge-central-config", "filter"]))),
    Endpoint(
      "/v1/catalog/node-services/", read, countedAs: "catalog_node_service_list",
      Route(
        .get, .servers, in: .namespaceOrAll, Catalog.nodeServices,
        doc: .init(
          "Shows a node with its services as a list.", suffix: ":node", needs: "node:read and service:read",
          parameters: ["peer", "merge-central-config", "filter"]))),
    Endpoint(
      "/v1/catalog/gateway-services/", read, countedAs: "catalog_gateway_services",
      Route(
        .get, .servers, in: .namespace, Catalog.gatewayServices,
        doc: .init(
          "Lists the services behind an ingress or terminating gateway.", suffix: ":gateway", needs: "service:read"))),
  ]
}

enum Catalog {
  // MARK: writes

  static func register(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let registration = try request.decode(RegisterRequest.self)
    exchange.write(CatalogRegister(registration), datacenter: request.datacenter(unless: registration.datacenter)) {
      _ in exchange.bool(true)
    }
  }

  static func deregister(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let removal = try request.decode(DeregistrationBody.self).removal
    exchange.write(CatalogDeregister(removal), datacenter: request.datacenter(unless: removal.datacenter)) { _ in
      exchange.bool(true)
    }
  }

  static func maintenance(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    if request.suffix.isEmpty { throw .badRequest("The path names no node; append the node's name") }
    guard let enable = request.query["enable"].flatMap({ Bool(goText: $0) }) else {
      throw .badRequest("?enable is missing or not a boolean; use true or false")
    }
    if request.query["service-id"] == "" { throw .badRequest("?service-id is empty; omit it for the whole node") }
    var change = CatalogMaintenance()
    change.node = request.suffix
    change.serviceID = request.query["service-id"] ?? ""
    change.isEnabled = enable
    change.reason = request.query["reason"] ?? ""
    let instance = change.serviceID.isEmpty ? "" : "instance \(change.serviceID.goQuoted) on the "
    let unknown = HTTPError.notFound("The catalog has no \(instance)node \(change.node.goQuoted)")
    exchange.write(change, datacenter: request.datacenter) { $0 ? exchange.bool(true) : exchange.fail(unknown) }
  }

  // MARK: lists

  static func datacenters(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = DatacenterList.options
    options.consistency = request.options.consistency
    options.cache = request.options.cache
    options.acceptsLastGood = true
    let isCached = options.cache != nil
    api.cache.read(DatacenterList(api.datacenterDirectory), options, isCached: isCached, on: exchange.loop) { result in
      switch result {
      case .success(let answer):
        if isCached { exchange.note(answer) }
        var head = exchange.head()
        if let age = answer.lastGoodAge { head.headers.append(("X-Consul-Last-Good-Age", String(age))) }
        exchange.json(head) { $0.array(answer.value) { $0.string($1) } }
      case .failure(let error): exchange.fail(HTTPError(error))
      }
    }
  }

  static func nodes(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<Node>(request)
    exchange.read(CatalogNodes(selection: request.selection(exchange.api), peer: request.peer), options) { answer in
      filter.select(from: answer.value, as: { $0.value }, for: exchange) { found in
        exchange.list(exchange.head(answer, options), .records, found) { $1.encodeJSON(&$0) }
      }
    }
  }

  static func services(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let services: CatalogServices
    do throws(FilterError) {
      services = try CatalogServices(
        nodeMeta: request.nodeMeta, filter: request.query["filter"] ?? "", peer: request.peer)
    } catch {
      throw HTTPError(error)
    }
    exchange.readCached(services, options) { answer in
      exchange.list(exchange.head(answer, options), .tags, answer.value) { writer, service in
        writer.member(service.name)
        writer.array(service.tags) { $0.string($1) }
      }
    }
  }

  // MARK: instances

  static func service(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try instances(request, exchange, connect: false)
  }

  static func connect(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try instances(request, exchange, connect: true)
  }

  private static func instances(
    _ request: borrowing Request, _ exchange: Exchange, connect: Bool
  ) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no service; append the service's name") }
    let filter = try FilterParameter<ServiceNode>(request)
    let service = request.suffix
    let tags = request.query.all("tag")
    let selection = request.selection(exchange.api)
    let send: @Sendable (Answer<[ServiceInstance]>) -> Void = { answer in
      filter.select(from: answer.value, as: { ServiceNode($0) }, for: exchange) { found in
        exchange.list(exchange.head(answer, options), .catalog, found) { ServiceNode($1).encodeJSON(&$0) }
      }
    }
    guard try Health.passingOnly(request) else {
      var query = CatalogServiceNodes(service: service, tags: tags, connect: connect, selection: selection)
      query.peer = request.peer
      query.mergesConfiguration = request.mergesConfiguration
      return exchange.readCached(query, options, send)
    }
    var query = HealthServiceNodes(service: service, tags: tags, connect: connect, selection: selection)
    query.peer = request.peer
    query.mergesConfiguration = request.mergesConfiguration
    exchange.readCached(query, options) { answer in
      var passing = answer
      passing.value = HealthFilter.passing.apply(to: answer.value)
      send(passing)
    }
  }

  // MARK: one node

  static func node(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try nodeServices(request, exchange) { found, writer in
      guard let found else { return writer.null() }
      writer.beginObject()
      writer.member("Node")
      found.node.encodeJSON(&writer)
      writer.member("Services")
      writer.beginObject()
      for service in found.services.sorted(by: { bytewiseLess($0.value.id, $1.value.id) }) {
        writer.member(service.value.id)
        service.encodeJSON(&writer)
      }
      writer.endObject()
      writer.endObject()
    }
  }

  static func nodeServices(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try nodeServices(request, exchange) { found, writer in
      writer.beginObject()
      writer.member("Node")
      if let found { found.node.encodeJSON(&writer) } else { writer.null() }
      writer.member("Services")
      if let found, found.hasServices {
        writer.array(found.services) { $1.encodeJSON(&$0) }
      } else {
        writer.null()
      }
      writer.endObject()
    }
  }

  private static func nodeServices(
    _ request: borrowing Request, _ exchange: Exchange,
    _ encode: @escaping @Sendable (ShownNode?, inout JSONWriter) -> Void
  ) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no node; append the node's name") }
    let filter = try FilterParameter<NodeService>(request)
    var query = CatalogNodeServices(node: request.suffix)
    query.peer = request.peer
    query.mergesConfiguration = request.mergesConfiguration
    exchange.read(query, options) { answer in
      filter.select(from: answer.value?.services ?? [], as: { $0.value }, for: exchange) { found in
        let shown = answer.value.map { all in
          ShownNode(node: all.node, services: found, hasServices: !all.services.isEmpty || answer.isFiltered)
        }
        exchange.json(exchange.head(answer, options)) { encode(shown, &$0) }
      }
    }
  }

  /// A node with the services that passed the filter.
  private struct ShownNode {
    let node: Row<Node>
    let services: [Row<NodeService>]
    /// Whether it had any before filtering: the response distinguishes `null` from `[]`.
    let hasServices: Bool
  }

  // MARK: gateways

  static func gatewayServices(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no gateway; append the gateway's name") }
    exchange.read(CatalogGatewayServices(gateway: request.suffix), options) { answer in
      exchange.json(exchange.head(answer, options)) { $0.array(answer.value) { $1.encodeJSON(&$0) } }
    }
  }
}

extension Request {
  /// The datacenter in the body of a catalog write takes precedence over `?dc`.
  fileprivate func datacenter(unless inBody: String) -> String { inBody.isEmpty ? datacenter : inBody }
}
