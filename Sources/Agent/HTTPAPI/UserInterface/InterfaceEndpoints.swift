import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulOperator
import ProconsulRoutes

/// What the built-in web interface reads beyond Consul's API.
extension Endpoints {
  static let interface: [Endpoint] = [
    Endpoint(
      "/v1/internal/ui/problems", [],
      Route(
        .get, .servers, in: .namespaceOrAll, InterfaceViews.problems,
        doc: .init(
          "Lists the checks that are not passing, since when they have been failing, and the affected instances.",
          needs: "node:read, service:read", isAddition: true))),
    Endpoint(
      "/v1/internal/ui/catalog-doctor", [],
      Route(
        .get, .servers, in: .namespaceOrAll, InterfaceViews.doctor,
        doc: .init("Lists the findings of `consul catalog doctor`.", needs: "node:read, service:read", isAddition: true)
      )),
    Endpoint(
      "/v1/internal/ui/instances", [],
      Route(
        .get, .servers, in: .namespaceOrAll, InterfaceViews.search,
        doc: .init(
          "Finds up to 50 instances by name, ID, address, tag or metadata.", needs: "service:read and node:read",
          parameters: ["search"], isAddition: true))),
    Endpoint(
      "/v1/internal/ui/callers", [],
      Route(
        .get, .servers, in: .namespace, InterfaceViews.callers,
        doc: .init(
          "Lists the mesh's services and gateways with their upstreams.", needs: "service:read and node:read",
          isAddition: true))),
    Endpoint(
      "/v1/internal/ui/parse/", [],
      Route(
        .post, .open, in: .datacenter, DraftChecks.parse,
        doc: .init(
          "Parses the body as `hcl`, `rules` or a `config-entry` to validate it, without storing it.",
          suffix: ":syntax",
          isAddition: true))),
    Endpoint(
      "/v1/internal/ui/match-permissions", [],
      Route(
        .post, .open, in: .datacenter, DraftChecks.matchPermissions,
        doc: .init("Finds the first intention permission in the body that matches a given request.", isAddition: true))),
    Endpoint(
      "/v1/internal/ui/tap/", [],
      Route(
        .get, .requires { _, request in .serviceWrite(request.suffix) }, in: .namespace, TrafficTap.follow,
        doc: .init(
          "Streams the requests of a service's built-in sidecars for 30 seconds.", suffix: ":service",
          needs: "service:write", isAddition: true))),
  ]
}

private enum InterfaceViews {
  static func problems(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(HealthProblems(), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0) }
    }
  }

  static func doctor(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard ["", api.backend.datacenter].contains(request.datacenter) else {
      throw .badRequest("Only an agent of datacenter \(request.datacenter.goQuoted) can examine its catalog")
    }
    let options = request.readOptions(exchange)
    exchange.read(NodeDetailsList(), options) { answer in
      InternalUI.summarize(answer.value.reduce(0) { $0 + 1 + $1.services.count }, on: exchange.loop) {
        // The token may read a member if it may read the node of that name.
        let readable = Set(answer.value.filter(\.node.value.peerName.isEmpty).map(\.name.folded))
        let members: [CatalogCheckup.Member] =
          (api.control.members(wan: false, in: exchange.scope.defaultNamespace) ?? [])
          .filter { readable.contains($0.name.folded) }.map {
            ($0.name, $0.status == 1, $0.tags["id"], $0.tags["role"])
          }
        return Diagnosis(CatalogCheckup(answer.value, members: members).findings)
      } then: { diagnosis in
        exchange.json(exchange.head(answer, options)) { diagnosis.encodeJSON(&$0) }
      }
    }
  }

  static func search(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let text = request.query["search"] ?? ""
    guard text.utf8.count <= InstanceSearch.textBytesMax else {
      throw .badRequest("?search is longer than \(InstanceSearch.textBytesMax) bytes")
    }
    list(request.readOptions(exchange), exchange) { InstanceSearch(text).matches(among: $0.instances) }
  }

  static func callers(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    list(request.readOptions(exchange), exchange) { MeshCaller.all(of: $0.instances, $0.gateways) }
  }

  private static func list<Element: Record>(
    _ options: QueryOptions, _ exchange: Exchange, _ make: @escaping @Sendable (ServiceDump.Reply) -> [Element]
  ) {
    exchange.read(ServiceDump(), options) { answer in
      InternalUI.summarize(answer.value.instances.count, on: exchange.loop) {
        make(answer.value)
      } then: { elements in
        exchange.list(exchange.head(answer, options), elements) { $1.encodeJSON(&$0) }
      }
    }
  }
}
