import Basics

/// The address of an agent's HTTP API: `host:port` with an optional scheme (`http://`, `https://`, `unix://`) and path.
public struct AgentAddress: Sendable, Equatable {
  public enum Endpoint: Sendable, Equatable {
    /// A host name or IP address (IPv6 without brackets) and a port.
    case host(String, port: Int)
    /// The path of a Unix domain socket.
    case unixSocket(String)
  }

  public var endpoint: Endpoint
  public var isSecure: Bool
  /// The path between the address and `/v1`, without leading and trailing slashes; empty for none.
  public var pathPrefix: String

  public init(endpoint: Endpoint, isSecure: Bool = false, pathPrefix: String = "") {
    self.endpoint = endpoint
    self.isSecure = isSecure
    self.pathPrefix = pathPrefix
  }

  public static let standard = AgentAddress(endpoint: .host("127.0.0.1", port: 8500))

  /// Parses an address in the format of `CONSUL_HTTP_ADDR` and `-http-addr`.
  ///
  /// - Parameter secure: whether TLS is enabled by other means; `http://` does not disable it.
  /// - Throws: `ClientError.configuration` for an unknown scheme or an invalid `host:port`.
  public init(parsing text: String, secure: Bool = false) throws(ClientError) {
    var rest = Substring(text)
    isSecure = secure
    if let separator = text.firstRange(of: "://") {
      let scheme = text[..<separator.lowerBound]
      rest = text[separator.upperBound...]
      switch scheme {
      case "http": break
      case "https": isSecure = true
      case "unix":
        endpoint = .unixSocket(String(rest))
        pathPrefix = ""
        return
      default: throw .configuration("Unknown protocol scheme: \(scheme)")
      }
    }
    let slash = rest.firstIndex(of: "/") ?? rest.endIndex
    pathPrefix = String(rest[slash...].drop { $0 == "/" })
    while pathPrefix.last == "/" { pathPrefix.removeLast() }
    endpoint = try Self.hostAndPort(rest[..<slash], defaultPort: isSecure ? 443 : 80)
  }

  private static func hostAndPort(_ text: Substring, defaultPort: Int) throws(ClientError) -> Endpoint {
    guard let parts = HostAndPort(text), let port = parts.portNumber(or: defaultPort), (1...65535).contains(port),
      text.first == "[" || !parts.host.contains(":"),
      parts.host.allSatisfy({ !$0.isWhitespace && $0 != "%" && $0 != "?" })
    else { throw .configuration("Invalid address: \(text)") }
    // As in a listen address, an empty host means localhost.
    return .host(parts.host.isEmpty ? "127.0.0.1" : parts.host, port: port)
  }

  /// `http://host:port`
  package var origin: String { "\(isSecure ? "https" : "http")://\(authority)" }

  /// `host:port` as in a URL.
  package var authority: String {
    switch endpoint {
    case .host(let host, let port): (host.contains(":") ? "[\(host)]" : host) + ":\(port)"
    case .unixSocket: "localhost"
    }
  }
}
