package import Model
import ProconsulFiles
import ProconsulSystem

/// One address of one network interface of the host.
package struct NetworkInterface: Sendable, Equatable {
  package var name: String
  package var address: IPAddress
  /// The network of the address.
  package var network: CIDR
  /// Words such as `up`, `loopback`, `broadcast`, `multicast`, `pointtopoint`, `forwardable`.
  package var flags: [String]
  /// Whether the default route uses this interface.
  package var isDefault: Bool
  /// The number by which the system knows the interface.
  package var index = 0

  /// The interfaces of this host, in the order of their numbers. Linux lists all IPv4 addresses before the first IPv6 address.
  package static func ofThisHost() -> [NetworkInterface] {
    let defaultName = InterfaceAddress.defaultInterface
    return InterfaceAddress.all.sorted { $0.index < $1.index }.map { entry in
      let address = IPAddress(entry.address)
      var interface = NetworkInterface(
        name: entry.name, address: address, network: CIDR(address, length: entry.prefixLength),
        flags: entry.flags + flags(of: address), isDefault: entry.name == defaultName)
      interface.index = entry.index
      return interface
    }
  }

  private static func flags(of address: IPAddress) -> [String] {
    if address.isLinkLocal { return ["link-local unicast"] }
    return address.isLoopback || address.isUnspecified ? [] : ["global unicast", "forwardable"]
  }
}
