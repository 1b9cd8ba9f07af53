import Basics
package import NIOCore
import ProconsulSystem

extension NodeAddress {
  /// Nil if it is not an IP address.
  package init?(_ address: SocketAddress?) {
    guard let address, let port = address.port, let ip = IPAddress(bytes: address.addressBytes) else { return nil }
    self.init(ip, UInt16(port))
  }

  /// - Parameter asVersion6: for IPv6 sockets, which use mapped IPv4 addresses.
  package func socketAddress(asVersion6: Bool = false) -> SocketAddress? {
    if asVersion6, ip.isIPv4 {
      return try? SocketAddress(ipAddress: "::ffff:\(ip)", port: Int(port))
    }
    return try? SocketAddress(packedIPAddress: ByteBuffer(bytes: ip.bytes), port: Int(port))
  }
}
