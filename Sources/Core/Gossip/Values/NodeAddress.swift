package import Basics

/// The gossip address of a node, for both UDP and TCP.
package struct NodeAddress: Sendable, Hashable, CustomStringConvertible {
  package var ip: IPAddress
  package var port: UInt16

  package init(_ ip: IPAddress, _ port: UInt16) {
    self.ip = ip
    self.port = port
  }

  /// Reads `10.0.0.1:8301` or `[::1]:8301`; nil for anything else.
  package init?(_ text: some StringProtocol) {
    guard let (host, port) = HostAndPort.split(text), let ip = IPAddress(host) else { return nil }
    self.init(ip, port)
  }

  package var description: String { ip.with(port: Int(port)) }
}
