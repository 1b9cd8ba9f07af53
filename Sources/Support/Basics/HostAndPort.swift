/// The two parts of `host:port` or `[IPv6]:port`. Callers decide which hosts and ports they accept.
package struct HostAndPort: Sendable, Equatable {
  /// Without brackets. It may be empty.
  package let host: String
  /// What follows the colon; nil without one.
  package let port: String?

  /// Several colons without brackets are an IPv6 address without a port. Nil if anything but a port follows the brackets.
  package init?(_ address: some StringProtocol) {
    if address.first == "[", let bracket = address.firstIndex(of: "]") {
      let rest = address[bracket...].dropFirst()
      guard rest.isEmpty || rest.first == ":" else { return nil }
      host = String(address[..<bracket].dropFirst())
      port = rest.isEmpty ? nil : String(rest.dropFirst())
    } else if let colon = address.firstIndex(of: ":"), colon == address.lastIndex(of: ":") {
      host = String(address[..<colon])
      port = String(address[colon...].dropFirst())
    } else {
      host = String(address)
      port = nil
    }
  }

  /// Splits an address that must end in a port, so that an IPv6 address needs no brackets.
  package static func split(_ address: some StringProtocol) -> (host: String, port: UInt16)? {
    guard let colon = address.lastIndex(of: ":"), let port = UInt16(address[colon...].dropFirst()) else { return nil }
    let host = address[..<colon]
    let isBracketed = host.first == "[" && host.last == "]"
    return (String(isBracketed ? host.dropFirst().dropLast() : host), port)
  }

  /// The reverse: `host:port`, with brackets around an IPv6 address.
  package static func join(_ host: String, _ port: Int) -> String {
    host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
  }

  /// The port as a number; nil if it is none, or if both it and `fallback` are missing.
  package func portNumber(or fallback: Int?) -> Int? {
    guard let port else { return fallback }
    return Int(port)
  }
}
