import Basics
package import ProconsulCodec

/// An HTTP proxy, which is asked for tunnels with `CONNECT`.
package struct HTTPProxy: Sendable, Hashable {
  package let host: String
  package let port: Int
  /// `user:password` in base64; nil without a user.
  package let credentials: Secret?

  /// - Parameter source: where the URL comes from. Errors show that instead of the URL, which may contain a password.
  package init(_ text: String, source: String) throws(OutboundFailure) {
    let url = text.contains("://") ? text : "http://\(text)"
    let invalid = OutboundFailure("\(source) is not a supported proxy: write http://[USER:PASSWORD@]HOST:PORT")
    guard let address = WebAddress(url), address.scheme == "http", ["", "/"].contains(address.target)
    else {
      throw invalid
    }
    host = address.host
    port = address.port
    credentials = address.credentials.map { Secret(Base64.encode($0)) }
  }

  /// The proxy that `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` choose for a URL. Loopback and link-local addresses have none,
  /// because they would be those of the proxy's machine.
  static func choose(for url: String, _ variables: [String: String]) throws(OutboundFailure) -> HTTPProxy? {
    func variable(_ name: String) -> String? {
      [name, name.lowercased()].compactMap { variables[$0] }.first { !$0.isEmpty }
    }
    guard let target = WebAddress(url) else { return nil }
    let name = target.isSecure ? "HTTPS_PROXY" : "HTTP_PROXY"
    guard let proxy = variable(name), target.host.lowercased() != "localhost" else { return nil }
    if let address = IPAddress(target.host), address.isLoopback || address.isLinkLocal { return nil }
    let exceptions = (variable("NO_PROXY") ?? "").split(separator: ",").map {
      $0.filter { !$0.isWhitespace }.lowercased()
    }
    return exceptions.contains { covers($0, target) } ? nil : try HTTPProxy(proxy, source: name)
  }

  /// - Parameter exception: `*`, a network, or an address or domain with an optional port. A domain with a leading dot stands for
  ///   its subdomains only.
  private static func covers(_ exception: String, _ target: WebAddress) -> Bool {
    if exception == "*" { return true }
    if let network = CIDR(exception) { return IPAddress(target.host).map(network.contains) ?? false }
    guard let parts = HostAndPort(exception), !parts.host.isEmpty, parts.portNumber(or: target.port) == target.port
    else { return false }
    if let address = IPAddress(parts.host) { return address == IPAddress(target.host) }
    let domain = parts.host.hasPrefix("*.") ? String(parts.host.dropFirst()) : parts.host
    let host = target.host.lowercased()
    return domain.hasPrefix(".") ? host.hasSuffix(domain) : host == domain || host.hasSuffix(".\(domain)")
  }
}
