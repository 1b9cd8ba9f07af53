import Basics

/// Where a statsd, statsite or DogStatsD server listens.
package struct MetricsAddress: Sendable, Equatable, CustomStringConvertible {
  package enum Transport: Sendable { case datagram, stream }

  package enum Endpoint: Sendable, Equatable {
    case host(String, port: UInt16)
    case unix(path: String)
  }

  /// Why an address is invalid, and how to write it.
  package struct Problem: Error, Equatable, CustomStringConvertible {
    package let description: String
  }

  /// All three kinds of server use it.
  private static let usualPort: UInt16 = 8125
  /// The size of `sun_path` on Linux, without the terminator.
  private static let pathBytesMax = 107

  package let transport: Transport
  package let endpoint: Endpoint

  /// Parses `host`, `host:port` or `:port`, optionally after `udp://` or `tcp://`, or the path of a Unix socket, optionally
  /// after `unix://` or `unixgram://`.
  ///
  /// - Parameter usual: the transport of this kind of server, for addresses that name none.
  package init(_ text: String, usual: Transport) throws(Problem) {
    let mark = text.firstRange(of: "://")
    let scheme = mark.map { text[..<$0.lowerBound].lowercased() } ?? (text.hasPrefix("/") ? "unix" : "")
    let rest = mark.map { text[$0.upperBound...] } ?? text[...]
    switch scheme {
    case "", "unix": transport = usual
    case "udp", "unixgram": transport = .datagram
    case "tcp": transport = .stream
    default: throw Problem(description: "unknown scheme: use udp://, tcp:// or unix://, or write host:port")
    }
    endpoint = scheme.hasPrefix("unix") ? try Self.socket(rest) : try Self.host(rest)
  }

  package var description: String {
    switch endpoint {
    case .host(let host, let port): HostAndPort.join(host, Int(port))
    case .unix(let path): "unix://" + path
    }
  }

  private static func socket(_ path: Substring) throws(Problem) -> Endpoint {
    guard (1...pathBytesMax).contains(path.utf8.count), !path.utf8.contains(0) else {
      throw Problem(description: "the path of a Unix socket must have 1 to \(pathBytesMax) bytes")
    }
    return .unix(path: String(path))
  }

  private static func host(_ text: Substring) throws(Problem) -> Endpoint {
    guard !text.isEmpty, let parts = HostAndPort(text), !parts.host.contains(where: { $0 == "/" || $0.isWhitespace })
    else { throw Problem(description: "not an address: write host:port, or unix:// and a path") }
    let port: UInt16? = if let digits = parts.port { UInt16(digits) } else { usualPort }
    guard let port, port > 0 else { throw Problem(description: "invalid port: use 1 to 65535") }
    return .host(parts.host.isEmpty ? "127.0.0.1" : parts.host, port: port)
  }
}
