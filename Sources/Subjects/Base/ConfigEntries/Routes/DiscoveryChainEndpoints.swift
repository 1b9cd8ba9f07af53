import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes

/// `/v1/discovery-chain/`: a view derived from config entries.
extension Endpoints {
  static let discoveryChain: [Endpoint] = [
    Endpoint(
      "/v1/discovery-chain/", [.metaOnFailure, .consistency],
      Route(
        .get, .servers, in: .namespace, DiscoveryChains.get,
        doc: .init(
          "Shows a service's compiled discovery chain.", suffix: ":service", needs: "service:read",
          parameters: ["compile-dc", "cached"])),
      Route(
        .post, .servers, in: .namespace, DiscoveryChains.getWithOverrides,
        doc: .init(
          "Compiles a discovery chain with the overrides in the body.", suffix: ":service", needs: "service:read",
          parameters: ["compile-dc", "cached"])))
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
}
