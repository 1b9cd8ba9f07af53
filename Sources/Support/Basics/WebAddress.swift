/// The parts of a URL: `scheme://user@host:port/path?query`.
///
/// The parts stay as they were written. Foundation's `URL` would turn `/a%2Fb|c` into `/a%252Fb%7Cc`, and refuses
/// `http://::1:8080`, which Consul accepts.
public struct WebAddress: Sendable, Equatable {
  /// In lower case.
  package let scheme: String
  /// What precedes the `@`.
  package let user: String?
  /// Host and port as they were written.
  public let authority: String
  /// An IPv6 address is without its brackets.
  public let host: String
  /// What follows the host's colon; "" if nothing does.
  package let portText: String
  /// Path and query; "" where the URL ends with the server.
  public package(set) var target: String

  /// Nil for what is no URL with a host and a valid port.
  public init?(_ address: String) {
    self.init(splitting: address)
    if host.isEmpty || port == 0 { return nil }
  }

  /// Leaves it to the caller to check the host and the port.
  package init?(splitting address: String) {
    let name = address.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "+-.".contains($0)) }
    guard address[name.endIndex...].hasPrefix("://") else { return nil }
    scheme = name.lowercased()
    let place = address[name.endIndex...].dropFirst(3).prefix { !"/?#".contains($0) }
    let at = place.lastIndex(of: "@")
    user = at.map { String(place[..<$0]) }
    authority = String(at.map { place[$0...].dropFirst() } ?? place)
    target = String(address[place.endIndex...].prefix { $0 != "#" })
    guard let parts = HostAndPort(authority) else { return nil }
    if parts.port == nil, let bare = HostAndPort.split(authority), IPAddress(bare.host) != nil {
      // An IPv6 address needs no brackets if a port follows.
      host = bare.host
      portText = String(bare.port)
    } else {
      // RFC 6874 writes the `%` before a zone as `%25`.
      host = authority.first == "[" ? parts.host.replacing("%25", with: "%", maxReplacements: 1) : parts.host
      portText = parts.port ?? ""
    }
  }

  public var isSecure: Bool { scheme == "https" }
  /// 0 if it is invalid.
  public var port: Int {
    if portText.isEmpty { return isSecure ? 443 : 80 }
    guard portText.first != "+", let number = UInt16(portText) else { return 0 }
    return Int(number)
  }
  package var path: String { String(target.prefix { $0 != "?" }) }
  package var query: String { String(target.drop { $0 != "?" }.dropFirst()) }
  package var text: String { "\(scheme)://\(user.map { $0 + "@" } ?? "")\(authority)\(target)" }

  /// The decoded `user:password`, as basic authentication needs it (RFC 7617).
  package var credentials: [UInt8]? {
    user.map { PercentEncoding.lenientBytes(of: ($0.contains(":") ? $0 : $0 + ":").utf8) }
  }
}
