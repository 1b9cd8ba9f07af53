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
    if text.hasPrefix("unix://") {
      self.init(endpoint: .unixSocket(String(text.dropFirst("unix://".count))), isSecure: secure)
      return
    }
    guard let url = WebAddress(splitting: text.contains("://") ? text : "http://" + text), url.user == nil,
      !text.contains(where: "?#".contains)
    else { throw .configuration("Invalid address: \(text)") }
    guard ["http", "https"].contains(url.scheme) else { throw .configuration("Unknown protocol scheme: \(url.scheme)") }
    try self.init(url, defaultPort: secure || url.isSecure ? 443 : 80, secure: secure || url.isSecure)
    pathPrefix = url.path.split(separator: "/").joined(separator: "/")
  }

  init(_ url: WebAddress, defaultPort: Int, secure: Bool) throws(ClientError) {
    guard url.port != 0, !url.authority.hasSuffix(":"), url.authority.first == "[" || !url.host.contains(":"),
      !url.host.contains(where: { $0.isWhitespace || $0 == "%" })
    else { throw .configuration("Invalid address: \(url.authority)") }
    // As in a listen address, an empty host means localhost.
    let host = url.host.isEmpty ? "127.0.0.1" : url.host
    self.init(endpoint: .host(host, port: url.portText.isEmpty ? defaultPort : url.port), isSecure: secure)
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
