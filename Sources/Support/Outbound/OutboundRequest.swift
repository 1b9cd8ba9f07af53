// Outbound: HTTP requests to other services, such as identity providers, clouds, Vault and collectors, as values.
//
// This module decides which proxy a request uses and when it is retried, and performs no I/O. `OutboundClient`
// (`Agent/Main`) sends them all.

package import ProconsulCodec

package struct OutboundRequest: Sendable {
  package struct Method: Sendable, Equatable {
    package static let get = Method("GET")
    package static let post = Method("POST")
    package static let put = Method("PUT")
    package static let delete = Method("DELETE")

    package let rawValue: String

    package init(_ name: String) { rawValue = name }
  }

  package var method: Method
  package var url: String
  package var headers: [(name: String, value: String)] = []
  package var body: [UInt8] = []
  package var route = OutboundRoute()
  /// Maximum size of the response in bytes.
  package var answerLimit = 1 << 20
  /// Whether the status counts even if the body does not arrive, or is too large.
  package var isBodyOptional = false
  /// The timeout of one attempt, from connecting to the last byte of the response.
  package var timeout = GoDuration.seconds(15)
  package var retry: RetryRule

  /// Only a GET is retried by default, since it changes nothing.
  package init(_ method: Method, _ url: String, trust: OutboundRoute.Trust = .system) {
    self.method = method
    self.url = url
    route.trust = trust
    retry = method == .get ? RetryRule() : .never
  }

  /// The request without a proxy, for a cloud's metadata service. A proxy would see the credentials, or return those of
  /// its own machine.
  package var direct: OutboundRequest {
    var request = self
    request.route.proxy = .direct
    return request
  }

  /// The error text without a response: `Get "https://…": dial tcp …`.
  package func failure(_ failure: OutboundFailure) -> String {
    let shown = Redaction.hidden(inURLs: url).goQuoted
    return "\(method.rawValue.prefix(1))\(method.rawValue.dropFirst().lowercased()) \(shown): \(failure.reason)"
  }
}

package struct OutboundResponse: Sendable, Equatable {
  package var status: Int
  /// The reason phrase, such as `Not Found`.
  package var reason: String
  package var body: [UInt8]
  /// The header `ETag`.
  package var entityTag: String?
  /// The header `Retry-After`.
  package var retryAfter: String?
  /// The header `Location`.
  package var location: String?
  /// The header `Range`, by which a store says how much of an upload it has.
  package var range: String?

  package init(status: Int, reason: String = "", body: [UInt8]) {
    self.status = status
    self.reason = reason
    self.body = body
  }

  package var isSuccess: Bool { (200..<300).contains(status) }
  package var statusText: String { reason.isEmpty ? String(status) : "\(status) \(reason)" }
  /// An excerpt of the body for error messages.
  package var excerpt: String { String(decoding: body.prefix(1024), as: UTF8.self) }
}

/// Why there was no response: connection error, untrusted certificate, timeout, or too large.
package struct OutboundFailure: Error, Sendable, Equatable, CustomStringConvertible {
  package var reason: String

  package init(_ reason: String) { self.reason = reason }

  package var description: String { reason }
}

/// Sends requests. Completions may run on any thread.
package protocol ProviderTransport: Sendable {
  func perform(
    _ request: OutboundRequest, _ completion: @escaping @Sendable (Result<OutboundResponse, OutboundFailure>) -> Void)
}
