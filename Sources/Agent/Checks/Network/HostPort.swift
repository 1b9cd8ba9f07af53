import Basics
import NIOCore

/// A `host:port` address in the definition of a check.
struct HostPort: Sendable, Equatable {
  var host: String
  var port: Int

  init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  /// Parses `host:port`, `[v6]:port` or `:port`, which means localhost.
  init(_ text: String) throws(NetworkFailure) {
    let (host, portText) = try Self.split(text)
    guard let port = UInt16(portText) else { throw Self.malformed(text, "invalid port") }
    self.init(host: host, port: Int(port))
  }

  /// Parses an address whose port may be a name.
  ///
  /// - Parameter network: `tcp` or `udp`.
  /// - Returns: fails with a `NetworkFailure` that begins with `dial NETWORK:`.
  static func resolvingPort(of text: String, _ network: String, on loop: any EventLoop) -> EventLoopFuture<HostPort> {
    do {
      let (host, name) = try split(text)
      guard name.contains(where: { !$0.isNumber && $0 != "-" }), UInt16(name) == nil else {
        return loop.makeSucceededFuture(try HostPort(text))
      }
      return PortNames.port(name, network, on: loop).flatMapThrowing { port in
        guard let port else { throw NetworkFailure("dial \(network): lookup \(network)/\(name): unknown port") }
        return HostPort(host: host, port: port)
      }
    } catch {
      return loop.makeFailedFuture(NetworkFailure("dial \(network): \(error.text)"))
    }
  }

  private static func split(_ text: String) throws(NetworkFailure) -> (host: String, port: String) {
    guard let parts = HostAndPort(text) else { throw Self.malformed(text, "unexpected '[' or ']' in address") }
    let host = parts.host
    if text.first == "[", text.contains(":"), !text.contains("]") {
      throw Self.malformed(text, "missing ']' in address")
    }
    guard let portText = parts.port else {
      throw Self.malformed(
        text, host == text && host.contains(":") ? "too many colons in address" : "missing port in address")
    }
    guard !host.contains(where: { $0 == "[" || $0 == "]" }) else {
      throw Self.malformed(text, "unexpected '[' or ']' in address")
    }
    return (host.isEmpty ? "localhost" : withoutIdleZone(host), portText)
  }

  /// Only a link-local address needs its zone, and the C library refuses the name of an interface after any other.
  private static func withoutIdleZone(_ host: String) -> String {
    guard let mark = host.utf8.firstIndex(of: UInt8(ascii: "%")), let address = IPAddress(String(host[..<mark])),
      !address.isIPv4, !address.isLinkLocal
    else { return host }
    return String(host[..<mark])
  }

  private static func malformed(_ text: String, _ reason: String) -> NetworkFailure {
    NetworkFailure("address \(text): \(reason)")
  }

  /// The socket address if the host is an IP address; nil for a name.
  var numeric: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }

  /// Whether the host is `::`, in any spelling.
  var isUnspecifiedIPv6: Bool {
    host.utf8.allSatisfy { $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: "0") }
      && IPAddress(host)?.isUnspecified == true
  }

  var description: String { HostAndPort.join(host, port) }
}
