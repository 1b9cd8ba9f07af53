import Basics
import NIOCore
import NIOEmbedded
import NIOSSL

extension TransportSecurity {
  /// Why a server with the settings of `peer` could not connect to this one; nil if it could. Open connections survive
  /// a change of certificates, so without this check a wrong certificate would be noticed only at the next restart.
  ///
  /// - Parameter now: seconds since 1970.
  package func refusal(by peer: TransportSecurity, datacenter: String, now: Int) -> String? {
    guard let accepting = acceptingContext(.announced), let dialling = peer.diallingContext else { return nil }
    let server = peer.serverName(datacenter: datacenter)
    let failure = HandshakeFailure(server, trust: dialling.options.trust, now: now)
    if server != .any, let reason = failure.refusal(rpcCertificate) { return reason.description }
    if accepting.options.trust != nil, peer.rpcCertificate?.fields?.allows(.client) == false {
      return "its extended key usage lacks clientAuth, which a server needs for its connections to other servers"
    }
    // Their verification may need another thread, which channels in memory do not allow.
    if accepting.hasPinnedCertificates || dialling.hasPinnedCertificates { return nil }
    do {
      try Self.shakeHands(dialling.clientHandlerWithoutNameCheck(server), accepting.serverHandler())
      return nil
    } catch {
      return failure.describe(error, certificate: rpcCertificate).description
    }
  }

  /// Performs a handshake in memory, so that the TLS library checks chains, purposes, versions and ciphers as it does
  /// on the network.
  private static func shakeHands(_ client: NIOSSLClientHandler, _ server: NIOSSLServerHandler) throws {
    let ends = [EmbeddedChannel(handler: server), EmbeddedChannel(handler: client)]
    defer {
      for end in ends {
        end.close(promise: nil)
        // Each end waits for the other to confirm the close, so let that wait time out.
        end.embeddedEventLoop.advanceTime(by: .minutes(1))
      }
    }
    for end in ends { end.connect(to: try SocketAddress(ipAddress: "192.0.2.1", port: 1), promise: nil) }
    var isTalking = true
    while exchange(&isTalking, with: false) {
      for (sender, receiver) in zip(ends, ends.reversed()) {
        while let bytes = try sender.readOutbound(as: ByteBuffer.self) {
          isTalking = true
          try receiver.writeInbound(bytes)
        }
      }
    }
  }
}
