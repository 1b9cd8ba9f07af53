import Basics
import Model
import NIOCore
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulTelemetry

/// Observes one request for the audit log and tracing. It is attached to the response, so that it also sees requests
/// that never reach a handler.
package final class RequestObserver: ResponseObserver {
  /// Longer responses to writes are not audited: they identify nothing that the request does not.
  private static let responseBytesMax = 16 << 10
  /// The JSON that marks a denied operation. User data, such as a key, cannot match it, because quotes inside a JSON
  /// string are escaped.
  private static let deniedOperations = [":", ": "].map { "\"What\"\($0)\"\(MatchedPhrase.permissionDenied)" }

  package let span: OpenSpan?
  package let audited: AuditedRequest?
  private let method: HTTPMethod
  private let client: String

  /// Nil if the request is neither audited nor traced.
  ///
  /// - Parameter route: the path of the endpoint, and whether the request blocks; nil if it was turned away.
  package init?(_ request: IncomingRequest, route: (path: String, isBlocking: Bool)?, _ api: API) {
    guard (route?.path ?? request.path).hasPrefix("/v1/") else { return nil }
    method = request.method
    client = request.client.address
    span = route.flatMap { route in
      Tracer.shared.serving(
        "\(request.method.name) \(route.path)", beginsTrace: !route.isBlocking, header: request.header)
    }
    audited = api.audit.map { Self.audit(request, isRouted: route != nil, api, $0) }
    if span == nil, audited == nil { return nil }
  }

  private static func audit(_ request: IncomingRequest, isRouted: Bool, _ api: API, _ log: AuditLog) -> AuditedRequest {
    var event = AuditEvent(.http, request.method.name, from: request.client.description)
    let (path, query, text) = request.bytes.withUnsafeReadableBytes { memory in
      let query =
        request.head.hasQuery ? request.head.query.bytes(in: memory) : UnsafeRawBufferPointer(start: nil, count: 0)
      return (
        PercentEncoding.decode(request.head.path.bytes(in: memory)) ?? request.path, QueryParameters(query),
        String(decoding: query, as: UTF8.self)
      )
    }
    // Consul's removed ACL endpoints took secrets in their paths.
    let mayHoldSecret = !isRouted && path.hasPrefix("/v1/acl/")
    event.endpoint = mayHoldSecret ? "/" + path.split(separator: "/").prefix(3).joined(separator: "/") : path
    event.query = text.isEmpty ? "" : QueryParameters.withoutSecrets(text[...])
    event.userAgent = String((request.header("user-agent") ?? "").prefix(256))
    let token = request.token(query ?? QueryParameters()) ?? api.settings.defaultToken()
    return AuditedRequest(event, token: token, api.resolver, to: log)
  }

  package func responding(_ status: HTTPStatus, _ body: UnsafeRawBufferPointer?) {
    span?.end(
      ["http.request.method": method.name, "http.response.status_code": String(status.code), "client.address": client],
      error: status.code >= 500 ? "\(status.reason)" : nil)
    guard let audited else { return }
    let answer =
      body.flatMap { $0.count <= Self.responseBytesMax && (!method.isSafe || status != .ok) ? Array($0) : nil } ?? []
    let decision: AuditEvent.Decision =
      switch status {
      case .ok: .allowed
      case .notFound where method.isSafe: .allowed
      case .forbidden: .denied
      // A transaction lists its denied operations.
      case .conflict where Self.deniedOperations.contains(where: { answer.contains($0.utf8) }): .denied
      default: .failed
      }
    audited.ended(decision, status: Int(status.code), answer: answer)
  }
}
