import Glibc
import NIOCore

/// Sends a response from the address to which the query was sent, as clients and firewalls require.
///
/// For a socket bound to a wildcard address, the kernel picks the source address unless every datagram sets it (ip(7),
/// `IP_PKTINFO`; RFC 3542, section 6.1). NIO reads that address but does not send from it.
struct ResponseSource {
  /// The size of `in6_pktinfo`; `in_pktinfo` is smaller.
  private static let longestInformation = 20

  private let address: SocketAddress
  private let interface: Int

  init(_ packet: NIOPacketInfo) {
    address = packet.destinationAddress
    interface = packet.interfaceIndex
  }

  /// Sends immediately or not at all: a datagram that the kernel rejects is lost.
  func send(_ bytes: UnsafeRawBufferPointer, to client: SocketAddress, over socket: NIOBSDSocket.Handle) {
    withUnsafeTemporaryAllocation(
      byteCount: MemoryLayout<cmsghdr>.size + Self.longestInformation, alignment: MemoryLayout<cmsghdr>.alignment
    ) { control in
      let length = write(to: control)
      client.withSockAddr { name, nameLength in
        var part = iovec(iov_base: UnsafeMutableRawPointer(mutating: bytes.baseAddress), iov_len: bytes.count)
        withUnsafeMutablePointer(to: &part) { part in
          var message = msghdr()
          message.msg_name = UnsafeMutableRawPointer(mutating: name)
          message.msg_namelen = socklen_t(nameLength)
          message.msg_iov = part
          message.msg_iovlen = 1
          message.msg_control = control.baseAddress
          message.msg_controllen = length
          _ = sendmsg(socket, &message, Int32(MSG_DONTWAIT))
        }
      }
    }
  }

  /// Writes the control message with the source address.
  /// - Returns: its length.
  private func write(to control: UnsafeMutableRawBufferPointer) -> Int {
    var header = cmsghdr()
    let information = UnsafeMutableRawBufferPointer(rebasing: control[MemoryLayout<cmsghdr>.size...])
    let length: Int
    switch address {
    case .v4(let address):
      header.cmsg_level = Int32(IPPROTO_IP)
      header.cmsg_type = IP_PKTINFO
      // The route determines the interface.
      information.storeBytes(
        of: in_pktinfo(ipi_ifindex: 0, ipi_spec_dst: address.address.sin_addr, ipi_addr: in_addr()), as: in_pktinfo.self
      )
      length = MemoryLayout<in_pktinfo>.size
    case .v6(let address):
      header.cmsg_level = Int32(IPPROTO_IPV6)
      header.cmsg_type = IPV6_PKTINFO
      let address = address.address.sin6_addr
      information.storeBytes(of: address, as: in6_addr.self)
      // Link-local addresses are only valid on their link.
      let isLinkLocal = information[0] == 0xFE && information[1] & 0xC0 == 0x80
      information.storeBytes(
        of: isLinkLocal ? UInt32(truncatingIfNeeded: interface) : 0, toByteOffset: 16, as: UInt32.self)
      length = Self.longestInformation
    case .unixDomainSocket:
      return 0
    }
    header.cmsg_len = MemoryLayout<cmsghdr>.size + length
    control.storeBytes(of: header, as: cmsghdr.self)
    return header.cmsg_len
  }
}
