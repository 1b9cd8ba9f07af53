import Basics
import Model
package import NIOCore
import NIOSSL
import NIOTLS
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
    let name = security.verifiesServerHostname(.internalRPC) ? security.serverHostname(datacenter: datacenter) : nil
    return secure(channel, expecting: name)
  }

  /// Completes when the handshake is done.
  private func secure(_ channel: any Channel, expecting name: String?) -> EventLoopFuture<Void> {
    guard let context = security.rpcClientContext else {
      return channel.eventLoop.makeFailedFuture(DialFailure(description: "tls: no CA is configured"))
    }
    return Self.handshake(on: channel, context, expecting: name, timeout: timeout).flatMapThrowing { [security] in
      let tls = try? channel.pipeline.syncOperations.handler(type: NIOSSLClientHandler.self)
      guard security.isRevoked(tls?.peerCertificate) else { return }
      channel.close(promise: nil)
      throw DialFailure(description: "tls: this server was expelled")
    }
  }

  /// Adds TLS in front of all handlers, on the channel's loop. A failure is described for users.
  static func handshake(
    on channel: any Channel, _ context: NIOSSLContext, expecting name: String?, timeout: TimeAmount
  ) -> EventLoopFuture<Void> {
    let done = channel.eventLoop.makePromise(of: Void.self)
    do {
      let tls = try NIOSSLClientHandler(context: context, serverHostname: name)
      try channel.pipeline.syncOperations.addHandler(tls, position: .first)
      try channel.pipeline.syncOperations.addHandler(
        HandshakeWaiter(tls, expected: name ?? "", timeout: timeout, done), position: .after(tls))
    } catch {
      done.fail(error)
    }
    return done.futureResult
  }
}

/// Waits for the handshake and then removes itself.
private final class HandshakeWaiter: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private let tls: NIOSSLClientHandler
  private let expected: String
  private let timeout: TimeAmount
  private var done: EventLoopPromise<Void>?
  private var deadline: Scheduled<Void>?

  init(_ tls: NIOSSLClientHandler, expected: String, timeout: TimeAmount, _ done: EventLoopPromise<Void>) {
    self.tls = tls
    self.expected = expected
    self.timeout = timeout
    self.done = done
  }

  func handlerAdded(context: ChannelHandlerContext) {
    let channel = context.channel
    deadline = context.eventLoop.assumeIsolated().scheduleTask(in: timeout) { [self] in
      fail("tls: handshake timed out")
      channel.close(promise: nil)
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) { fail("EOF") }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case TLSUserEvent.handshakeCompleted? = event as? TLSUserEvent {
      deadline?.cancel()
      let done = done
      self.done = nil
      context.pipeline.syncOperations.removeHandler(self, promise: nil)
      done?.succeed()
    }
    context.fireUserInboundEventTriggered(event)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    let failure = HandshakeFailure(expected: expected, now: Int(clamping: WallClock.now().unixSeconds))
    var reason = failure.describe(error, certificate: tls.peerCertificate)
    // Without an expected name only the chain is verified, and the text says so.
    let prefix = "tls: failed to verify certificate: "
    if expected.isEmpty, reason.hasPrefix(prefix) { reason = String(reason.dropFirst(prefix.count)) }
    fail(reason)
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    fail("EOF")
    context.fireChannelInactive()
  }

  private func fail(_ reason: String) {
    deadline?.cancel()
    let done = done
    self.done = nil
    done?.fail(DialFailure(description: reason))
  }
}
