import Model
import ProconsulMeshRules
import ProconsulRoutes

/// `/v1/discovery-chain/` and `/v1/exported-services`: views derived from config entries.
extension Endpoints {
  static let discoveryChain: [Endpoint] = [
    Endpoint(
      "/v1/discovery-chain/", [.metaOnFailure, .consistency],
      Route(
        .get, .servers, DiscoveryChains.get,
        doc: .init(
          "Shows a service's compiled discovery chain.", suffix: ":service", needs: "service:read",
          parameters: ["compile-dc", "cached"])),
      Route(
        .post, .servers, DiscoveryChains.getWithOverrides,
        doc: .init(
          "Compiles a discovery chain with the overrides in the body.", suffix: ":service", needs: "service:read",
          parameters: ["compile-dc", "cached"]))),
    Endpoint(
      "/v1/exported-services", [],
      Route(
        .get, .servers, DiscoveryChains.sharedServices,
        doc: .init("Lists exported services with their consumers.", needs: "mesh:read", parameters: ["filter"]))),
  ]
}

enum DiscoveryChains {
  static func get(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try send(DiscoveryChainOverrides(), request, exchange)
  }

  static func getWithOverrides(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    if request.suffix.isEmpty { throw .badRequest("The path names no service; append the service's name") }
    let failure = "Request decoding failed: "
    let body = try request.json(failure: failure)
    let overrides: DiscoveryChainOverrides
    do throws(DecodingError) {
      overrides = try DiscoveryChainOverrides(from: body, DecodingContext(.configuration))
    } catch {
      throw .badRequest(failure + Self.report(error))
    }
    guard ["", "none", "local", "remote", "default"].contains(overrides.meshGateway.mode) else {
      throw .badRequest("Unknown OverrideMeshGateway.Mode; use none, local or remote")
    }
    try send(overrides, request, exchange)
  }

  private static func report(_ error: DecodingError) -> String {
    guard case .invalid(let path, let reason) = error else { return error.description }
    return "1 error(s) decoding:\n\n* error decoding '\(path)': \(reason)"
  }

  private static func send(
    _ overrides: DiscoveryChainOverrides, _ request: borrowing Request, _ exchange: Exchange
  ) throws(HTTPError) {
    if request.suffix.isEmpty { throw .badRequest("The path names no service; append the service's name") }
    let options = request.readOptions(exchange)
    let query = DiscoveryChainGet(
      request.suffix, evaluateIn: request.query["compile-dc"] ?? "", overrides: overrides)
    exchange.readCached(query, options) { answer in
      switch answer.value {
      case .failure(let error): exchange.failRead(error)
      case .success(let chain):
        exchange.json(exchange.head(answer, options)) { writer in
          writer.beginObject()
          writer.member("Chain")
          chain.encodeJSON(&writer)
          writer.endObject()
        }
      }
    }
  }

  static func sharedServices(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<ResolvedExportedService>(request)
    let respond: @Sendable ([ResolvedExportedService], ResponseHead) -> Void = { services, head in
      filter.select(from: services, for: exchange) { found in exchange.list(head, found) { $1.encodeJSON(&$0) } }
    }
    // Consul's servers answer only over gRPC, which stays in the datacenter. Proconsul 0.2 answers only over net/rpc.
    let overRPC: @Sendable () -> Void = {
      exchange.read(ResolvedExportedServices(), options) { respond($0.value, exchange.head($0, options)) }
    }
    guard options.datacenter.isEmpty || options.datacenter == api.backend.datacenter else { return overRPC() }
    exchange.read(ExportedServicesGet(), options) { answer in
      if answer.value.isUnsupported {
        overRPC()
      } else {
        respond(answer.value.services, exchange.head(answer, options))
      }
    }
  }
}
