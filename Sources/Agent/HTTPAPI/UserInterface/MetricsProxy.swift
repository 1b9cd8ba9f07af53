import Basics
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
package import ProconsulOutbound
import ProconsulRoutes

/// `/v1/internal/ui/metrics-proxy/`: lets the web interface query a metrics server that browsers cannot reach. The
/// client's headers and token are not forwarded.
package struct MetricsProxy: Sendable {
  /// The maximum size of a response, in bytes.
  private static let answerMax = 8 << 20

  private let baseURL: String
  /// Paths below `baseURL`; empty allows all.
  private let allowedPaths: [String]
  private let headers: [(name: String, value: String)]
  private let transport: any ProviderTransport

  package init(
    baseURL: String, allowedPaths: [String], headers: [(name: String, value: String)], transport: any ProviderTransport
  ) {
    self.baseURL = baseURL.hasSuffix("/") ? String(baseURL.dropLast()) : baseURL
    self.allowedPaths = allowedPaths
    self.headers = headers
    self.transport = transport
  }

  static func forward(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    // Metrics name services and nodes, and cannot be filtered by them.
    try exchange.permissions.require(.nodeReadAll)
    guard let proxy = api.settings.ui.metricsProxy else {
      throw .notFound("No metrics server is configured; set ui_config.metrics_proxy.base_url")
    }
    proxy.transport.perform(try proxy.outbound(request)) { result in
      exchange.loop.execute {
        switch result {
        case .failure(let failure):
          exchange.fail(HTTPError(HTTPStatus(code: 502), "The metrics server did not respond: \(failure.reason)"))
        case .success(let answer):
          var head = ResponseHead(HTTPStatus(code: UInt16(clamping: answer.status)))
          head.headers = [("X-Content-Type-Options", "nosniff")]
          answer.body.withUnsafeBytes { exchange.bytes(head, $0) }
        }
      }
    }
  }

  private func outbound(_ request: borrowing Request) throws(HTTPError) -> OutboundRequest {
    let path = RequestPath.clean("/" + request.suffix)
    let wholePath = (WebAddress(baseURL)?.target ?? "") + path
    guard allowedPaths.isEmpty || allowedPaths.contains(path) || allowedPaths.contains(wholePath) else {
      throw HTTPError(.forbidden, "Path is not in ui_config.metrics_proxy.path_allowlist")
    }
    let parameters = request.incoming.target.drop { $0 != "?" }.dropFirst().split(separator: "&").filter {
      !PercentEncoding.lenientBytes(of: $0.utf8).starts(with: "token=".utf8)
    }
    let encoded = PercentEncoding.encode(path.utf8) { PercentEncoding.isUnreserved($0) || $0 == UInt8(ascii: "/") }
    let query = parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&")
    var outbound = OutboundRequest(.get, baseURL + encoded + query)
    outbound.retry = .never
    outbound.headers = headers
    outbound.answerLimit = Self.answerMax
    return outbound
  }
}
