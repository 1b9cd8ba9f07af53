/// Why a host name has no address, in the words of Go's `net` package, which the output of Consul's checks shows.
package struct LookupFailure: Error, Equatable, CustomStringConvertible {
  package enum Reason: Sendable, Equatable, CustomStringConvertible {
    /// The name does not exist, or has no address.
    case noSuchHost
    case timeout
    /// The name server answered with an error, such as SERVFAIL or REFUSED, or with something unreadable.
    case serverFailure
    /// A phrase in lower case, such as `connection refused`.
    case other(String)

    package var description: String {
      switch self {
      case .noSuchHost: "no such host"
      case .timeout: "i/o timeout"
      case .serverFailure: "server misbehaving"
      case .other(let text): text
      }
    }
  }

  package let host: String
  package let reason: Reason
  /// The name server that failed, with its port, if that is known.
  package let server: String?

  package init(host: String, reason: Reason = .noSuchHost, server: String? = nil) {
    self.host = host
    self.reason = reason
    self.server = server
  }

  /// `lookup NAME: no such host`, or `lookup NAME on 10.0.0.2:53: server misbehaving`
  package var description: String { "lookup \(host)\(server.map { " on " + $0 } ?? ""): \(reason)" }
}
