import Basics
import NIOCore
import ProconsulSystem

/// Chooses between IPv4 and IPv6 for callers that use only the first address. This is the part of RFC 6724 that matters for that.
enum AddressOrder {
  /// IPv6 comes first if this machine has an address of the same reach, and what has no route comes last.
  ///
  /// - Parameter source: the address from which this machine would send; nil without a route.
  static func sorted(_ addresses: [SocketAddress], source: (SocketAddress) -> IPAddress?) -> [SocketAddress] {
    guard addresses.contains(where: { $0.protocol != addresses[0].protocol }) else { return addresses }
    let ranks = addresses.map { address in
      guard let source = source(address) else { return 3 }
      if address.protocol == .inet { return 1 }
      return Reach(source) == Reach(IPAddress(address.addressBytes)) ? 0 : 2
    }
    return addresses.indices.sorted { (ranks[$0], $0) < (ranks[$1], $1) }.map { addresses[$0] }
  }

  private enum Reach {
    case machine, link, site, world

    init(_ address: IPAddress) {
      let isUniqueLocal = address.bytes[0] & 0xFE == 0xFC
      if address.isLoopback {
        self = .machine
      } else if address.isLinkLocal {
        self = .link
      } else if isUniqueLocal {
        self = .site
      } else {
        self = .world
      }
    }
  }
}
