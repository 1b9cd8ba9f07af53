/// Tells the service about the client. Services trust `x-forwarded-client-cert`, so a client's own value is always removed.
struct ForwardedHeadersFilter: HTTPFilter {
  let forwardsClientCert: Bool
  let scheme: String

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    request.headers["x-forwarded-client-cert"] = forwardsClientCert ? context.info.connection.forwardedClientCert : nil
    if request.headers["x-forwarded-proto"] == nil { request.headers.add("x-forwarded-proto", scheme) }
    return .next
  }
}
