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
    guard let port = UInt16(portText) else {
      let isNumber = !portText.isEmpty && portText.allSatisfy { $0.isASCII && $0.isNumber }
      throw NetworkFailure(
        isNumber || portText.isEmpty ? "address \(text): invalid port" : "lookup tcp/\(portText): unknown port")
    }
    self.init(host: host.isEmpty ? "localhost" : host, port: Int(port))
  }

  private static func malformed(_ text: String, _ reason: String) -> NetworkFailure {
    NetworkFailure("address \(text): \(reason)")
  }

  /// The socket address if the host is an IP address; nil for a name.
  var numeric: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }

  var description: String { HostAndPort.join(host, port) }
}
