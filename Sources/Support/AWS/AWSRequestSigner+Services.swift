package import ProconsulCodec
package import ProconsulOutbound

/// Requests to any regional service of AWS.
extension AWSRequestSigner {
  /// `https://ec2.eu-west-1.amazonaws.com/`
  package func endpoint(of service: String) -> String {
    endpoints.url(of: service, in: region)
  }

  /// A signed POST. The body is a form, unless `headers` have a `Content-Type`.
  ///
  /// - Parameter url: its path must be `/`.
  package func request(
    _ body: String, to url: String, service: String, headers: [(name: String, value: String)], now: Timestamp
  ) -> OutboundRequest {
    var request = OutboundRequest(.post, url, trust: endpoints.trust)
    request.headers = sign(body, to: url, service: service, region: region, more: headers, now: now).headers
    request.body = Array(body.utf8)
    return request
  }
}
