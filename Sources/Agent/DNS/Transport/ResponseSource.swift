import NIOCore
import ProconsulSystem

/// Sends a response from the address to which the query was sent, as clients and firewalls require.
///
/// For a socket bound to a wildcard address, the kernel picks the source address unless every datagram sets it (ip(7),
/// `IP_PKTINFO`; RFC 3542, section 6.1). NIO reads that address but does not send from it.
struct ResponseSource {
  private let address: SocketAddress
  private let interface: Int

  init(_ packet: NIOPacketInfo) {
    address = packet.destinationAddress
    interface = packet.interfaceIndex
  }

  /// Sends immediately or not at all: a datagram that the kernel rejects is lost.
  func send(_ bytes: UnsafeRawBufferPointer, to client: SocketAddress, over socket: NIOBSDSocket.Handle) {
    Socket(descriptor: socket).send(bytes, to: client, from: address, interface: interface)
  }
}
