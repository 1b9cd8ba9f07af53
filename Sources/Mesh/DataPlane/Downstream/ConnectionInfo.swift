import Basics
import Model
import NIOCore
import NIOSSL

/// What is known about a downstream connection. It outlives the channel, for the access log.
final class ConnectionInfo {
  let localAddress: SocketAddress?
  let remoteAddress: SocketAddress?
  let sourceIP: IPAddress?
  /// Where the connection was going before it was redirected; nil if it was not.
  var originalDestination: (address: IPAddress, port: Int)?
  /// The SNI in lowercase; "" if there was none, or the listener did not need it.
  var serverName = ""
  /// Nil if the listener does not authenticate clients.
  var peer: PeerIdentity?
  var peerCertificate: NIOSSLCertificate?
  /// The value for `x-forwarded-client-cert`.
  var forwardedClientCert: String?

  init(localAddress: SocketAddress? = nil, remoteAddress: SocketAddress? = nil) {
    self.localAddress = localAddress
    self.remoteAddress = remoteAddress
    sourceIP = remoteAddress?.ipAddress.flatMap { IPAddress($0) }
  }

  /// With the port. An IPv4 client of a listener on `::` appears as IPv4.
  var sourceAddress: String? { sourceIP?.with(port: remoteAddress?.port ?? 0) ?? remoteAddress?.hostAndPort }

  var isFromMeshGateway: Bool { peer.map { $0.service == nil } ?? false }

  /// The client's service, or else its address.
  var clientName: String { peer?.service?.label ?? remoteAddress?.hostAndPort ?? "" }
}

extension SocketAddress {
  /// The path, for a Unix socket.
  var hostAndPort: String {
    if let pathname { return pathname }
    let host = ipAddress ?? ""
    return self.protocol == .inet6 ? "[\(host)]:\(port ?? 0)" : "\(host):\(port ?? 0)"
  }
}
