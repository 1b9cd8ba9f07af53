import NIOCore

/// Lets a client call a gRPC service over HTTP/1.1, as Envoy's `grpc_http1_bridge` does. Few such clients read trailers, so the
/// response is held back until its gRPC status is known. That goes into the head, and any error makes the HTTP status 503.
final class GRPCBridge {
  /// A larger response is passed on as it comes, with its status in the trailers.
  private static let bodySizeMax = 4 << 20

  /// Nil once the response is on its way.
  private var head: Head?
  private var body = ByteBuffer()

  /// - Returns: the parts to send now.
  func pass(_ part: Part) -> [Part] {
    if case .head(let response, _) = part { head = response }
    guard let response = head else { return [part] }
    switch part {
    case .head: break
    case .body(let bytes, _): body.writeImmutableBuffer(bytes)
    case .trailers(let trailers):
      for name in ["grpc-status", "grpc-message"] { response.headers[name] = trailers[name] }
      if let status = trailers["grpc-status"], status != "0" { response.status = 503 }
    }
    guard part.ends || body.readableBytes > Self.bodySizeMax else { return [] }
    head = nil
    if body.readableBytes == 0 { return [.head(response, ends: true)] }
    if part.ends { response.contentLength = body.readableBytes }
    return [.head(response, ends: false), .body(body, ends: part.ends)]
  }
}
