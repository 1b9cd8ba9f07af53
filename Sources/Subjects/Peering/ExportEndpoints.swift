import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

extension Endpoints {
  static let exports: [Endpoint] = [
    Endpoint(
      "/v1/exported-services", [],
      Route(
        .get, .servers, in: .partition, Exports.list,
        doc: .init("Lists exported services with their consumers.", needs: "mesh:read", parameters: ["filter"])))
  ]
}

private enum Exports {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<ResolvedExportedService>(request)
    let respond: @Sendable ([ResolvedExportedService], ResponseHead) -> Void = { services, head in
      filter.select(from: services, for: exchange) { found in exchange.list(head, found) { $1.encodeJSON(&$0) } }
    }
    // Consul's servers answer only over gRPC, which stays in the datacenter.
    guard !api.hasTenancy, options.datacenter.isEmpty || options.datacenter == api.backend.datacenter else {
      return exchange.read(ResolvedExportedServices(), options) { respond($0.value, exchange.head($0, options)) }
    }
    exchange.read(ExportedServicesGet(), options) { respond($0.value.services, exchange.head($0, options)) }
  }
}
