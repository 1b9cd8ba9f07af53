/// The parts of an HTTP URL.
public struct WebAddress: Sendable, Equatable {
  /// An IPv6 address is without its brackets.
  public let host: String
  public let port: Int
  public let isSecure: Bool
  /// Host and port as they were written.
  public let authority: String
  /// Path and query; "" where the URL ends with the server.
  public let target: String

  /// Nil for what is no URL with a host.
  public init?(_ address: String) {
    guard let scheme = address.firstRange(of: "://") else { return nil }
    isSecure = address[..<scheme.lowerBound].lowercased() == "https"
    let place = address[scheme.upperBound...].prefix { !"/?#".contains($0) }
    let server = place.lastIndex(of: "@").map { place[place.index(after: $0)...] } ?? place
    authority = String(server)
    target = String(address[place.endIndex...].prefix { $0 != "#" })
    guard let parts = HostAndPort(server) else { return nil }
    host = parts.host
    port = parts.port.flatMap { Int($0) } ?? (isSecure ? 443 : 80)
    if host.isEmpty || !(1...65535).contains(port) { return nil }
  }
}
