import Basics

/// An address with its port, as flags and options write it: `10.0.0.1:80`, `[2001:db8::1]:80`, `localhost:80`.
struct HostPort: Equatable, Sendable {
  /// Without brackets; empty if only a port is given.
  var host: String
  var port: Int

  init(_ host: String, _ port: Int) {
    self.host = host
    self.port = port
  }

  /// - Parameter defaultPort: used if the string has no port; nil to require one.
  init?(_ text: String, defaultPort: Int? = nil) {
    guard let parts = HostAndPort(text), let port = parts.portNumber(or: defaultPort), port >= 0 else { return nil }
    self.init(parts.host, port)
  }
}

extension HostPort: CustomStringConvertible {
  var description: String { HostAndPort.join(host, port) }
}
