import Model
import NIOCore
import NIOPosix
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulFederation
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulPeering
import ProconsulRoutes

/// `/v1/internal/`: views for the web interface, and manually assigned virtual IPs.
extension Endpoints {
  static let internalUI: [Endpoint] = [
    Endpoint(
      "/v1/internal/ui/nodes", .metaOnFailure,
      Route(
        .get, .servers, in: .namespaceOrAll, InternalUI.nodes,
        doc: .init("Lists nodes with their services and checks.", needs: "node:read", parameters: ["peer", "filter"]))),
    Endpoint(
      "/v1/internal/ui/node/", .metaOnFailure,
      Route(
        .get, .servers, in: .namespaceOrAll, InternalUI.node,
        doc: .init(
          "Shows a node with its services and checks.", suffix: ":node", needs: "node:read", parameters: ["peer"]))),
    Endpoint(
      "/v1/internal/ui/services", .metaOnFailure,
      Route(
        .get, .servers, in: .namespaceOrAll, InternalUI.services,
        doc: .init(
          "Lists services with a summary of their health.", needs: "service:read and node:read",
          parameters: ["peer", "filter"])
      )),
    Endpoint(
      "/v1/internal/ui/service-topology/", .metaOnFailure,
      Route(
        .get, .servers, in: .namespace, InternalUI.topology,
        doc: .init(
          "Shows a service's upstreams and downstreams.", suffix: ":service", needs: "service:read",
          parameters: ["kind"]))),
    Endpoint(
      "/v1/internal/ui/gateway-services-nodes/", .metaOnFailure,
      Route(
        .get, .servers, in: .namespace, InternalUI.gatewayServices,
        doc: .init("Summarizes the services behind a gateway.", suffix: ":gateway", needs: "service:read"))),
    Endpoint(
      "/v1/internal/ui/gateway-intentions/", .metaOnFailure,
      Route(
        .get, .servers, in: .namespace, InternalUI.gatewayIntentions,
        doc: .init("Lists the intentions for the services behind a gateway.", suffix: ":gateway", needs: "service:read")
      )),
    Endpoint(
      "/v1/internal/ui/metrics-proxy/", .passesQueryOn,
      Route(
        .get, .requires { _, _ in .serviceReadAll }, in: .datacenter, MetricsProxy.forward,
        doc: .init(
          "Forwards a query to the configured metrics server.", suffix: ":path",
          needs: "service:read and node:read on all names"))),
    Endpoint(
      "/v1/internal/ui/catalog-overview", [],
      Route(
        .get, .requires { _, _ in .operatorRead }, in: .namespaceOrAll, InternalUI.overview,
        doc: .init(
          """
          Counts checks by status for each node, service and check name. Only counts checks that the token is \
          allowed to read.
          """,
          needs: "operator:read"))),
    Endpoint(
      "/v1/internal/ui/exported-services", .metaOnFailure,
      Route(
        .get, .servers, in: .partition, InternalUI.exportedServices,
        doc: .init(
          "Lists exported services for the web interface.", needs: "service:read, or mesh:read without a peer",
          parameters: ["peer"]))),
    Endpoint(
      "/v1/internal/federation-states", .metaOnFailure,
      Route(
        .get, .servers, in: .datacenter, FederationEndpoints.list,
        doc: .init("Lists what each datacenter has published about its mesh gateways.", needs: "operator:read"))),
    Endpoint(
      "/v1/internal/federation-state/", .metaOnFailure,
      Route(
        .get, .servers, in: .datacenter, FederationEndpoints.read,
        doc: .init(
          "Shows what one datacenter has published about its mesh gateways.", suffix: ":datacenter",
          needs: "operator:read"))),
    Endpoint(
      "/v1/internal/federation-states/mesh-gateways", .metaOnFailure,
      Route(
        .get, .servers, in: .datacenter, InternalUI.meshGateways,
        doc: .init("Lists the mesh gateways of every datacenter.", needs: "service:read and node:read"))),
    Endpoint(
      "/v1/internal/service-virtual-ip", [],
      Route(
        .put, .servers { _, _ in .meshWrite }, in: .namespace, VirtualAddresses.assign,
        doc: .init("Assigns virtual IP addresses to a service.", needs: "mesh:write"))),
  ]
}

enum InternalUI {
  static func nodes(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<Node>(request)
    exchange.read(NodeDetailsList(), options) { [peer = request.peer] answer in
      let nodes = peer.isEmpty ? answer.value : answer.value.filter { $0.node.value.peerName.isSameName(as: peer) }
      filter.select(from: nodes, as: { $0.node.value }, for: exchange) { found in
        exchange.list(exchange.head(answer, options), found) { $1.encodeUI(&$0) }
      }
    }
  }

  static func node(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no node; append the node's name") }
    var query = NodeDetailsQuery(node: request.suffix)
    query.peer = request.peer
    exchange.read(query, options) { answer in
      guard let found = answer.value else { return exchange.empty(ResponseHead(.notFound, .none)) }
      exchange.json(exchange.head(answer, options)) { found.encodeUI(&$0) }
    }
  }

  static func services(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<HealthEntry>(request)
    let datacenter = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    exchange.read(ServiceDump(peer: request.peer), options) { answer in
      filter.select(from: answer.value.instances, as: { HealthEntry($0) }, for: exchange) { found in
        summarize(found.count, on: exchange.loop) {
          UIServiceListing.listings(of: found, answer.value.gateways, datacenter: datacenter)
        } then: { summaries in
          exchange.list(exchange.head(answer, options), summaries) { $1.encodeJSON(&$0) }
        }
      }
    }
  }

  static func overview(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.read(NodeDetailsList(), request.readOptions(exchange)) { answer in
      summarize(answer.value.reduce(0) { $0 + $1.checks.count }, on: exchange.loop) {
        CatalogOverview(answer.value.filter(\.node.value.peerName.isEmpty))
      } then: { overview in
        exchange.json { overview.encodeJSON(&$0) }
      }
    }
  }

  /// Large summaries are built on the thread pool, so as not to block the event loop for more than a millisecond.
  static func summarize<Summary: Sendable>(
    _ rows: Int, on loop: any EventLoop, _ make: @escaping @Sendable () -> Summary,
    then answer: @escaping @Sendable (Summary) -> Void
  ) {
    guard rows > 500 else { return answer(make()) }
    NIOThreadPool.singleton.runIfActive(eventLoop: loop, make).whenSuccess(answer)
  }

  static func exportedServices(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let peer = request.peer
    let datacenter = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    let respond: @Sendable ([ServiceName], ResponseHead) -> Void = { names, head in
      exchange.list(head, names) { writer, name in
        var listing = UIServiceListing()
        listing.summary.name = name.name
        listing.summary.scope = name.scope
        listing.summary.datacenter = datacenter
        listing.encodeJSON(&writer)
      }
    }
    if peer.isEmpty {
      exchange.read(ResolvedExportedServices(), options) {
        respond($0.value.map { ServiceName($0.service, in: $0.scope) }, exchange.head($0, options))
      }
    } else {
      exchange.read(ExportsToPeer(peer: peer), options) { respond($0.value, exchange.head($0, options)) }
    }
  }

  static func topology(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no service; append the service's name") }
    guard let kind = request.query["kind"] else {
      throw .badRequest("?kind is missing; add kind= for a service, or kind=ingress-gateway")
    }
    guard [ServiceKind.typical, ServiceKind.ingressGateway, ServiceKind.apiGateway].contains(kind) else {
      throw .badRequest(
        "There is no topology for kind \(kind.goQuoted); use an empty kind, ingress-gateway or api-gateway")
    }
    let datacenter = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    exchange.read(ServiceTopologyGet(request.suffix, kind: kind), options) { answer in
      let topology = UITopology(answer.value, datacenter: datacenter)
      exchange.json(exchange.head(answer, options)) { topology.encodeJSON(&$0) }
    }
  }

  static func gatewayServices(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no gateway; append the gateway's name") }
    let datacenter = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    let zone = "\(datacenter).\(api.settings.domain)"
    exchange.read(GatewayServiceDump(gateway: request.suffix), options) { answer in
      let summaries = UIServiceSummary.summaries(of: answer.value, zone: zone)
      exchange.list(exchange.head(answer, options), summaries) { $1.encodeJSON(&$0) }
    }
  }

  static func gatewayIntentions(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no gateway; append the gateway's name") }
    exchange.read(GatewayIntentions(gateway: request.suffix), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value.intentions) { $1.encodeJSON(&$0) }
    }
  }
}

extension InternalUI {
  static func meshGateways(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(FederationGateways(), options) { answer in
      exchange.json(exchange.head(answer, options)) { writer in
        writer.beginObject()
        for (datacenter, gateways) in answer.value.sorted(by: { bytewiseLess($0.key, $1.key) }) {
          writer.member(datacenter)
          writer.array(gateways.compactMap(\.instance)) { $1.encodeUI(&$0) }
        }
        writer.endObject()
      }
    }
  }
}

extension ServiceInstance {
  fileprivate func encodeUI(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Node")
    node.encodeJSON(&writer)
    writer.member("Service")
    service.value.encodeJSONWithNullTags(&writer)
    writer.member("Checks")
    writer.array(checks) { $1.value.encodeJSONWithNullTags(&$0) }
    writer.endObject()
  }
}

enum VirtualAddresses {
  static func assign(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let body = try request.decode(VirtualAddressRequest.self)
    let change = ManualVirtualIPAssignment(service: body.service, addresses: body.addresses)
    exchange.write(change, datacenter: request.datacenter) { outcome in exchange.json { outcome.encodeJSON(&$0) } }
  }
}

/// The virtual IPs to assign to a service.
struct VirtualAddressRequest: Record {
  var service = ""
  var addresses: [String] = []

  static let schema = Schema<VirtualAddressRequest>("agent.AssignServiceVirtualIPRequest") {
    $0.field("Service", \.service)
    $0.field("ManualVIPs", \.addresses)
  }
}

extension NodeDetails {
  /// The node without its datacenter and indexes. Missing tags are `null` here.
  fileprivate func encodeUI(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("ID")
    writer.string(node.value.id)
    writer.member("Node")
    writer.string(node.value.node)
    if !node.value.peerName.isEmpty {
      writer.member("PeerName")
      writer.string(node.value.peerName)
    }
    writer.member("Address")
    writer.string(node.value.address)
    writer.member("TaggedAddresses")
    node.value.taggedAddresses.encodeJSON(&writer, [])
    writer.member("Meta")
    node.value.meta.encodeJSON(&writer, [])
    writer.member("Services")
    writer.array(services) { $1.value.encodeJSONWithNullTags(&$0) }
    writer.member("Checks")
    writer.array(checks) { $1.value.encodeJSONWithNullTags(&$0) }
    writer.endObject()
  }
}
