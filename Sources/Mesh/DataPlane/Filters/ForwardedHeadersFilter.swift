import ProconsulProxySpec

/// Tells the service about the client. Services trust `x-forwarded-client-cert`, so only a mesh gateway's value is kept.
struct ForwardedHeadersFilter: HTTPFilter {
  static let callerHeader = "x-forwarded-client-cert"

  private let forwardsClientCert: Bool
  private let scheme: String

  init(_ http: HTTPHandling, isTLS: Bool) {
    forwardsClientCert = http.tellsCaller || http.forwardedCaller != .removed
    scheme = isTLS ? "https" : "http"
  }

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    let connection = context.info.connection
    var callers = forwardsClientCert ? connection.forwardedClientCert : nil
    if connection.isFromMeshGateway, let own = callers, let first = request.headers[Self.callerHeader] {
      callers = "\(first),\(own)"
    }
    request.headers[Self.callerHeader] = callers
    if request.headers["x-forwarded-proto"] == nil { request.headers.add("x-forwarded-proto", scheme) }
    return .next
  }
}
