import ProconsulSystem

#if TLS
  import Basics
  import NIOCore
  import NIOPosix
  import NIOSSL
  import NIOTLS
  import Synchronization
  import TransportSecurity

  /// The agent's certificate is not trusted or names another host.
  struct CertificateRefused: Error {
    let reason: String
  }

  /// Verifies the names in the agent's certificate.
  ///
  /// The TLS library would accept a certificate for the peer's address when a name is expected, and would not report the names in
  /// a rejected certificate.
  struct ServerNameCheck: Sendable {
    /// A DNS name or an IP address.
    let expected: String

    func check(_ certificate: NIOSSLCertificate?) throws {
      guard let certificate else { throw NIOSSLError.noCertificateToValidate }
      if let reason = HandshakeFailure(expected: expected, now: Int(WallClock.seconds)).refusal(certificate) {
        throw CertificateRefused(reason: reason)
      }
    }

    /// Determines what is wrong with a rejected server certificate, over a new connection. Sends no request.
    ///
    /// - Returns: Nil if unknown, or if only the CA is not trusted.
    func reason(at host: String, port: Int) async -> String? {
      var configuration = TLSConfiguration.makeClientConfiguration()
      configuration.certificateVerification = .none
      configuration.trustRoots = .certificates([])
      let name = IPAddress(expected) == nil ? expected : nil
      guard let context = try? NIOSSLContext(configuration: configuration) else { return nil }
      let look = CapturedCertificate()
      let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).keepingAlive().connectTimeout(
        .seconds(3)
      )
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          let tls = try NIOSSLClientHandler(context: context, serverHostname: name)
          try channel.pipeline.syncOperations.addHandlers([tls, CertificateCapture(tls, look)])
          channel.eventLoop.scheduleTask(in: .seconds(5)) { channel.close(promise: nil) }
        }
      }
      guard let channel = try? await bootstrap.connect(host: host, port: port).get() else { return nil }
      try? await channel.closeFuture.get()
      return look.certificate.withLock { $0 }.flatMap {
        HandshakeFailure(expected: expected, now: Int(WallClock.seconds)).refusal($0)
      }
    }
  }

  /// Follows the TLS handler, and reports a handshake as complete only if the certificate has the expected name.
  final class ServerNameHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let tls: NIOSSLClientHandler
    private let nameCheck: ServerNameCheck

    init(_ tls: NIOSSLClientHandler, _ nameCheck: ServerNameCheck) {
      self.tls = tls
      self.nameCheck = nameCheck
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
      do {
        if case .handshakeCompleted? = event as? TLSUserEvent { try nameCheck.check(tls.peerCertificate) }
        context.fireUserInboundEventTriggered(event)
      } catch {
        context.fireErrorCaught(error)
        context.close(promise: nil)
      }
    }
  }

  /// The server certificate seen in a handshake.
  private final class CapturedCertificate: Sendable {
    let certificate = Mutex<NIOSSLCertificate?>(nil)
  }

  /// Captures the server's certificate, even if the handshake fails, and closes the connection.
  private final class CertificateCapture: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let tls: NIOSSLClientHandler
    private let look: CapturedCertificate

    init(_ tls: NIOSSLClientHandler, _ look: CapturedCertificate) {
      self.tls = tls
      self.look = look
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
      if case .handshakeCompleted? = event as? TLSUserEvent { take(context) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { take(context) }

    private func take(_ context: ChannelHandlerContext) {
      if let certificate = tls.peerCertificate { look.certificate.withLock { $0 = certificate } }
      context.close(promise: nil)
    }
  }
#endif
