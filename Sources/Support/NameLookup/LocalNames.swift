import Basics
import NIOCore
import ProconsulSystem

/// The names of this machine, which many systems resolve without an entry in the hosts file (nss-myhostname(8)).
enum LocalNames {
  static let loopback = ["127.0.0.1", "::1"].compactMap { try? SocketAddress(ipAddress: $0, port: 0) }

  /// No name server is asked for these (RFC 6761, section 6.3).
  static func isLoopback(_ host: String) -> Bool {
    let name = "." + normalized(host)
    return name.hasSuffix(".localhost") || name.hasSuffix(".localhost.localdomain")
  }

  static func isSame(_ host: String, as machine: String) -> Bool { normalized(host) == normalized(machine) }

  /// The addresses of the interfaces that are up, or else those of loopback.
  static var ownAddresses: [SocketAddress] {
    let own = InterfaceAddress.all.filter { $0.flags.contains("up") }.map { IPAddress($0.address) }
      .filter { !$0.isLoopback && !$0.isLinkLocal }.compactMap {
        try? SocketAddress(ipAddress: $0.description, port: 0)
      }
    return own.isEmpty ? loopback : own
  }

  private static func normalized(_ name: String) -> String { name.dropLast(name.hasSuffix(".") ? 1 : 0).lowercased() }
}
