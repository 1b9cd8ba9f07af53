import Model
import NIOCore
import ProconsulHTTPServer
import ProconsulKernel

/// A complete request. Handlers get it `inout` and cannot retain it: they copy what a deferred response needs, so that
/// a blocked connection does not pin the request's bytes.
package struct Request {
  package let incoming: IncomingRequest
  package let query: QueryParameters
  /// The common query options, without the token.
  package var options: QueryOptions
  /// What follows the route's prefix, decoded: a key, a name, an id. Empty for routes without one.
  package let suffix: String
  package var body = ByteBuffer()
  /// Whether the route supports namespaces and the agent has them enabled. If so, `scope` includes the namespace that
  /// the body names.
  package var acceptsNamespaces = false
  /// Whether the request explicitly names the namespace of `scope`. If not, the namespace is the token's.
  package var namesScope = false
  /// The body, if it was spooled to disk; `body` is then empty.
  package var spooled: SpoolFile?

  package init(incoming: IncomingRequest, query: QueryParameters, options: QueryOptions, suffix: String) {
    self.incoming = incoming
    self.query = query
    self.options = options
    self.suffix = suffix
  }

  package var method: HTTPMethod { incoming.method }
  package var scope: Scope { options.scope }

  package var token: String? { incoming.token(query) }

  /// Whether this is a blocking query.
  package var isBlocking: Bool {
    (method.isSafe && options.minIndex > 0) || ((method.isSafe || method == .post) && !(query["hash"] ?? "").isEmpty)
  }
}

extension IncomingRequest {
  /// The token from `?token`, `X-Consul-Token` or `Authorization: Bearer`, in that order of precedence.
  package func token(_ query: QueryParameters) -> String? {
    if let token = query["token"], !token.isEmpty { return token }
    if let token = header("x-consul-token"), !token.isEmpty { return token }
    guard let value = header("authorization") else { return nil }
    let parts = value.split(separator: " ", maxSplits: 1, omittingEmptySubsequences: true)
    guard parts.count == 2, parts[0].lowercased() == "bearer" else { return nil }
    let token = parts[1].drop { $0 == " " }
    return token.isEmpty ? nil : String(token)
  }
}
