import Model
package import NIOCore
import NIOSSL
package import ProconsulServer
package import TransportSecurity

/// TLS for connections to other servers (wire/rpc.md, section 2.1). Settings are read for each connection, so reloaded
/// certificates apply to the next one.
package struct OutgoingSecurity: Sendable {
  private let security: TransportSecurity
  private let members: MemberTable
  /// Timeout of the handshake.
  private let timeout: TimeAmount

  package init(_ security: TransportSecurity, members: MemberTable, timeout: TimeAmount = .seconds(10)) {
    self.security = security
    self.members = members
    self.timeout = timeout
  }

  /// The TLS upgrade for a connection to the server with this RPC address; nil for plaintext.
  package func upgrade(to address: String) -> RPCClient.Upgrade? {
    guard security.usesTLSForRPC else { return nil }
    // A server that advertises no TLS is contacted in plaintext, unless `verify_outgoing` forbids it.
    guard members.server(at: address)?.usesTLS ?? true || security.verifiesOutgoing(.internalRPC) else { return nil }
    return { [self] channel in secure(channel, to: address) }
  }

  /// Why no server would accept a connection now; nil if one may. Servers that require a certificate would only reject a client
  /// without one, and log it.
  package var refusal: String? {
    security.awaitsAutomaticCertificate
      ? "auto_encrypt: the servers have not issued a certificate to this agent yet" : nil
  }

  /// Performs the TLS handshake, whether or not TLS is enabled or a client certificate exists.
  func secure(_ channel: any Channel, to address: String) -> EventLoopFuture<Void> {
    let datacenter = members.server(at: address)?.datacenter ?? members.datacenter
    guard let context = security.diallingContext else {
      return channel.eventLoop.makeFailedFuture(ConnectionFailure(.handshake, "tls: no CA is configured"))
    }
    let server = security.serverName(datacenter: datacenter)
    return Self.handshake(on: channel, context, server, timeout: timeout).flatMapThrowing { [security] in
      guard security.isRevoked(try channel.pipeline.syncOperations.nioSSL_peerCertificate()) else { return }
      channel.close(promise: nil)
      throw ConnectionFailure(.certificate, "tls: this server was expelled")
    }
  }

  /// Adds TLS in front of all handlers, on the channel's loop. Fails with `ConnectionFailure`.
  static func handshake(
    on channel: any Channel, _ context: TLSContext, _ server: ServerName, timeout: TimeAmount
  ) -> EventLoopFuture<Void> {
    ClientTLS.secure(channel, context, server, timeout: timeout).flatMapErrorThrowing { error in
      // Without an expected name only the chain is verified, and the text says so.
      let prefix = server == .any ? "tls: failed to verify certificate: " : ""
      throw ConnectionFailure(ConnectionFailure(error).kind, String("\(error)".trimmingPrefix(prefix)))
    }
  }
}
