package import Model

/// The address of a listener or peer: an IP address with a port, or a Unix socket.
package enum ListenAddress: Sendable, Hashable, CustomStringConvertible {
  case ip(IPAddress, port: Int)
  case unix(path: String)

  /// Without the transport: `127.0.0.1:8500` or the path.
  package var description: String {
    switch self {
    case .ip(let address, let port): address.with(port: port)
    case .unix(let path): path
    }
  }

  /// With the transport, as the agent shows it: `tcp://127.0.0.1:8500`, `unix:///path`.
  package func shown(transport: String = "tcp") -> String {
    switch self {
    case .ip: "\(transport)://\(self)"
    case .unix(let path): "unix://\(path)"
    }
  }
}
