public import Basics
public import NIOCore
public import NIOSSL
import NIOTLS

/// TLS for one accepted connection. Every listener of an agent gets its handlers here.
public struct ServerTLS {
  /// Knows the client's certificate after the handshake.
  public let session: NIOSSLServerHandler
  /// For the pipeline, in this order.
  public let handlers: [any ChannelHandler]

  /// - Parameter now: the wall clock, in seconds since 1970.
  public init(_ context: NIOSSLContext, now: @escaping () -> Int = { Int(WallClock.seconds) }) {
    self.init(NIOSSLServerHandler(context: context), now: now)
  }

  package init(_ context: TLSContext) { self.init(context.serverHandler()) { Int(WallClock.seconds) } }

  private init(_ session: NIOSSLServerHandler, now: @escaping () -> Int) {
    self.session = session
    handlers = [session, ClientExpiryCheck(session, now: now)]
  }
}

/// Ends a connection whose client certificate has expired. TLS does not verify it again when it resumes a session.
private final class ClientExpiryCheck: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private struct Refusal: Error, CustomStringConvertible {
    let description = "the client certificate of a resumed session has expired"
  }

  private let session: NIOSSLServerHandler
  private let now: () -> Int
  private var isAdmitted = false

  init(_ session: NIOSSLServerHandler, now: @escaping () -> Int) {
    self.session = session
    self.now = now
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .handshakeCompleted? = event as? TLSUserEvent else {
      return context.fireUserInboundEventTriggered(event)
    }
    if let certificate = session.peerCertificate, certificate.notValidAfter < now() {
      context.fireErrorCaught(Refusal())
      return context.close(promise: nil)
    }
    isAdmitted = true
    context.fireUserInboundEventTriggered(event)
    context.pipeline.syncOperations.removeHandler(self, promise: nil)
  }

  /// A request may arrive together with the end of the handshake, before the connection is closed.
  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isAdmitted { context.fireChannelRead(data) }
  }
}
