import Basics
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import ProconsulSystem
import TransportSecurity

/// The address of a connection.
enum Endpoint: Sendable {
  case tcp(HostPort)
  case unix(path: String)

  var isTCP: Bool { if case .tcp = self { true } else { false } }
}

/// Opens the connections of checks.
struct Dialer: Sendable {
  let contexts: TLSContexts

  /// Connects and, if configured, performs the TLS handshake.
  ///
  /// - Parameters:
  ///   - timeout: for connecting only; the caller limits the whole run.
  ///   - handlers: adds the protocol's handlers; called on `loop` before the connection is established.
  /// - Returns: the open channel. Fails with `NetworkFailure` only.
  func open(
    _ endpoint: Endpoint, tls: TLSOptions?, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    guard let tls else { return connect(endpoint, on: loop, timeout: timeout, handlers: handlers) }
    return contexts.context(tls, on: loop).flatMapErrorThrowing { error in
      throw NetworkFailure("tls: cannot use the agent's TLS settings: \(error)", .handshake)
    }.flatMap { context in
      connect(endpoint, on: loop, timeout: timeout) { channel in
        try channel.pipeline.syncOperations.addHandlers(tlsHandlers(context, tls, endpoint, channel))
        try handlers(channel)
      }.flatMap { channel in channel.outcome(of: HandshakeGate.self).map { channel } }
    }
  }

  private func connect(
    _ endpoint: Endpoint, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    let bootstrap = ClientBootstrap(group: loop).keepingAlive(if: endpoint.isTCP).connectTimeout(timeout)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try handlers(channel) }
      }
    switch endpoint {
    case .unix(let path):
      return bootstrap.connect(unixDomainSocketPath: path).flatMapErrorThrowing { error in
        throw NetworkFailure.dialing("unix", path, error)
      }
    case .tcp(let hostPort):
      // An IP address needs no resolver thread.
      let connected =
        hostPort.numeric.map { bootstrap.connect(to: $0) }
        ?? bootstrap.connect(host: hostPort.host, port: hostPort.port)
      return connected.flatMapErrorThrowing { error in throw NetworkFailure.dialing("tcp", hostPort.description, error)
      }
    }
  }

  private func tlsHandlers(
    _ context: NIOSSLContext, _ options: TLSOptions, _ endpoint: Endpoint, _ channel: any Channel
  ) throws -> [any ChannelHandler] {
    var expected = options.serverName.isEmpty ? contexts.serverName : options.serverName
    if expected.isEmpty, case .tcp(let hostPort) = endpoint { expected = hostPort.host }
    // SNI does not allow IP addresses (RFC 6066, section 3); the certificate is then matched against the peer's address.
    let name = expected.isEmpty || IPAddress(expected) != nil ? nil : expected
    let tls: NIOSSLClientHandler
    do {
      tls = try NIOSSLClientHandler(context: context, serverHostname: name)
    } catch {
      throw NetworkFailure("tls: \"\(expected)\" is not a server name", .handshake)
    }
    let failure = HandshakeFailure(expected: expected, now: Int(WallClock.seconds))
    return [tls, HandshakeGate(tls, failure, verifies: !options.skipsVerification, channel.eventLoop)]
  }
}

/// A handler that performs one exchange on its channel and reports the outcome.
///
/// Connecting to a name may open several channels and keep the first that is established, so each channel has its own handler.
protocol ExchangeHandler: ChannelHandler {
  associatedtype Outcome: Sendable
  /// Completes at the latest when the channel is closed.
  var outcome: EventLoopFuture<Outcome> { get }
}

extension Channel {
  /// The outcome of this channel's handler. Call it on the channel's event loop.
  func outcome<Handler: ExchangeHandler>(of type: Handler.Type) -> EventLoopFuture<Handler.Outcome> {
    do {
      return try pipeline.syncOperations.handler(type: type).outcome
    } catch {
      return eventLoop.makeFailedFuture(NetworkFailure.endOfStream)
    }
  }
}

/// Waits for the TLS handshake and explains its failure.
private final class HandshakeGate: ChannelInboundHandler, ExchangeHandler {
  typealias InboundIn = ByteBuffer

  private let tls: NIOSSLClientHandler
  private let failure: HandshakeFailure
  private let verifies: Bool
  private let handshake: EventLoopPromise<Void>
  private var isOver = false

  var outcome: EventLoopFuture<Void> { handshake.futureResult }

  init(_ tls: NIOSSLClientHandler, _ failure: HandshakeFailure, verifies: Bool, _ loop: any EventLoop) {
    self.tls = tls
    self.failure = failure
    self.verifies = verifies
    handshake = loop.makePromise()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted? = event as? TLSUserEvent {
      // NIOSSL also accepts a certificate for the peer's address where a name is expected.
      if verifies, let refusal = failure.refusal(tls.peerCertificate) {
        end(NetworkFailure(refusal, .handshake))
        return context.close(promise: nil)
      }
      end(nil)
    }
    context.fireUserInboundEventTriggered(event)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if isOver { return context.fireErrorCaught(error) }
    let text = (error as? NetworkFailure)?.text ?? failure.describe(error, certificate: tls.peerCertificate)
    end(NetworkFailure(text, .handshake))
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    end(NetworkFailure("EOF", .handshake))
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) { end(NetworkFailure("EOF", .handshake)) }

  private func end(_ failure: NetworkFailure?) {
    guard !isOver else { return }
    isOver = true
    if let failure { handshake.fail(failure) } else { handshake.succeed() }
  }
}
