import Basics
import Model
import ProconsulKernel
import NIOCore
import NIOSSL
import NIOTLS
import ProconsulRPCFraming
import Synchronization
import TransportSecurity

/// Reads the first byte of a connection and installs the handlers of the protocol that it selects (wire/rpc.md, sections 1 and
/// 2). With TLS, either the first byte announces it and another one follows inside, or the handshake itself selects the
/// protocol.
final class FirstByteHandler: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  private enum State {
    /// Plaintext; the first byte selects the protocol.
    case clear
    /// TLS is announced or established; the first byte inside selects the protocol.
    case announced
    /// The handshake selects the protocol (ALPN).
    case native
    /// A client without a certificate; there is only one protocol for it.
    case withoutCertificate
    /// Like `withoutCertificate`, for a machine that is enrolling.
    case enrollment
    case over
  }

  /// How long a client without a certificate may stay connected: it makes a single call.
  private static let uncertifiedTimeout = TimeAmount.seconds(60)

  private let settings: ServerListener.Settings
  private let protocols: ServerProtocols
  private let rejections: RejectionLog
  private var deadline: Scheduled<Void>?
  private var state = State.clear
  private var tls: NIOSSLServerHandler?

  init(_ protocols: ServerProtocols, _ settings: ServerListener.Settings, _ rejections: RejectionLog) {
    self.protocols = protocols
    self.settings = settings
    self.rejections = rejections
  }

  func handlerAdded(context: ChannelHandlerContext) { restartDeadline(context) }

  private func restartDeadline(_ context: ChannelHandlerContext) {
    let channel = context.channel
    deadline?.cancel()
    deadline = context.eventLoop.assumeIsolated().scheduleTask(in: settings.handshakeTimeout) { [self] in
      if tls != nil { rejections.log("tls: handshake timeout", from: channel.remoteAddress) }
      state = .over
      channel.close(promise: nil)
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) { deadline?.cancel() }

  func channelInactive(context: ChannelHandlerContext) {
    deadline?.cancel()
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if let security = settings.security, let tls { return reject(context, security.describe(error, tls)) }
    context.close(promise: nil)
  }

  private func reject(_ context: ChannelHandlerContext, _ reason: String, as kind: ConnectionFailure.Kind = .other) {
    reject(context, ConnectionFailure(kind, reason))
  }

  /// Only the first reason is logged.
  private func reject(_ context: ChannelHandlerContext, _ failure: ConnectionFailure) {
    if case .over = state { return }
    // A scanner does not announce its handshake as agents do, or fails before any certificate is examined.
    if state != .native, tls != nil, failure.kind.concernsCertificate, let address = context.remoteAddress?.ipAddress {
      let reason = ConnectionFailure(failure.kind, failure.description.shortened(to: 200))
      rejections.agents.withLock { $0.add(address, reason: reason, now: MonotonicClock.now()) }
    }
    state = .over
    rejections.log(failure.description, from: context.remoteAddress)
    context.close(promise: nil)
  }

  // MARK: Bytes

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var bytes = unwrapInboundIn(data)
    guard bytes.readableBytes > 0 else { return }
    do {
      switch state {
      case .clear: try readPlaintext(context, &bytes)
      case .announced: try readInsideTLS(context, &bytes)
      case .native, .withoutCertificate, .enrollment, .over: break
      }
    } catch {
      context.close(promise: nil)
    }
  }

  private func readPlaintext(_ context: ChannelHandlerContext, _ bytes: inout ByteBuffer) throws {
    if bytes.getInteger(at: bytes.readerIndex, as: UInt8.self) == ServerProtocol.tlsHandshakeRecord {
      return try secure(context, .native, bytes)
    }
    switch bytes.readInteger(as: UInt8.self).flatMap(ServerProtocol.init(rawValue:)) {
    case .tls: try secure(context, .announced, bytes)
    case .insecureTLS where protocols.uncertified != nil: try secure(context, .withoutCertificate, bytes)
    case .enrollment where protocols.enrollment != nil: try secure(context, .enrollment, bytes)
    case let named?:
      if settings.security?.requiresTLS == true {
        return reject(context, "plaintext connection, but verify_incoming is set")
      }
      try begin(named, context, bytes)
    case nil: reject(context, "unknown protocol byte")
    }
  }

  private func readInsideTLS(_ context: ChannelHandlerContext, _ bytes: inout ByteBuffer) throws {
    let named = bytes.readInteger(as: UInt8.self).flatMap(ServerProtocol.init(rawValue:))
    guard let named, named != .tls, named != .insecureTLS, named != .enrollment else {
      return reject(context, "unknown protocol byte inside TLS")
    }
    try begin(named, context, bytes)
  }

  // MARK: TLS

  /// Adds TLS in front of this handler, which then sees the plaintext.
  private func secure(
    _ context: ChannelHandlerContext, _ opening: TransportSecurity.RPCOpening, _ rest: ByteBuffer
  ) throws {
    guard let secured = settings.security?.tls(opening) else {
      let isEnrollment = opening == .enrollment
      return reject(context, isEnrollment ? "this server is not enrolled" : "tls: this server has no certificate")
    }
    switch opening {
    case .announced: state = .announced
    case .native: state = .native
    case .withoutCertificate: state = .withoutCertificate
    case .enrollment: state = .enrollment
    }
    tls = secured.session
    // A client that requests a snapshot half-closes at once. The end of its input may arrive with the first byte and is part of
    // the request.
    try context.channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
    // Restart the deadline when the turn comes, so that time spent in the queue cannot end a handshake that has begun.
    let turn = HandshakeTurn(settings.handshakes.queue(of: context.eventLoop)) { [self] in restartDeadline(context) }
    try context.pipeline.syncOperations.addHandlers([turn] + secured.handlers, position: .before(self))
    if rest.readableBytes > 0 { context.pipeline.fireChannelRead(rest) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case TLSUserEvent.handshakeCompleted(let name)? = event as? TLSUserEvent {
      do {
        switch state {
        case .native:
          if let gossip = name.flatMap(WANGossipProtocol.init(rawValue:)) { return try begin(gossip, context) }
          let named = name.flatMap { ServerProtocol(applicationProtocolName: $0) }
          guard let named else { return reject(context, "tls: no application protocol") }
          try begin(named, context, ByteBuffer())
        case .withoutCertificate: try beginWithoutCertificate(protocols.uncertified, context)
        case .enrollment:
          try beginWithoutCertificate(protocols.enrollment?(context.remoteAddress?.ipAddress ?? ""), context)
        case .clear, .announced, .over: break
        }
      } catch {
        context.close(promise: nil)
      }
    }
    // Nothing was sent before the half-close.
    if case ChannelEvent.inputClosed = event { context.close(promise: nil) }
    context.fireUserInboundEventTriggered(event)
  }

  // MARK: Protocols

  private func begin(_ named: ServerProtocol, _ context: ChannelHandlerContext, _ rest: ByteBuffer) throws {
    if settings.security?.isRevoked(tls) == true {
      return reject(context, "tls: the certificate of an expelled machine", as: .certificate)
    }
    if let security = settings.security, !security.allows(named, tls) {
      return reject(context, "tls: not a server certificate", as: .certificate)
    }
    guard let handlers = try protocols.handlers(of: named, context.channel) else {
      return reject(context, "protocol \(named.rawValue) is not supported")
    }
    if tls != nil, named != .snapshot {
      try context.channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
    }
    try install(handlers, context, rest)
  }

  private func beginWithoutCertificate(_ methods: RPCMethods?, _ context: ChannelHandlerContext) throws {
    guard let methods else { return context.close(promise: nil) }
    let channel = context.channel
    try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
    let end = context.eventLoop.scheduleTask(in: Self.uncertifiedTimeout) { channel.close(promise: nil) }
    channel.closeFuture.whenComplete { _ in end.cancel() }
    try install([RPCSessionHandler(methods)], context, ByteBuffer())
  }

  private func begin(_ gossip: WANGossipProtocol, _ context: ChannelHandlerContext) throws {
    guard settings.security?.isServer(tls) == true else { return reject(context, "tls: not a server certificate") }
    guard let handlers = protocols.gossip(gossip, context.channel) else {
      return reject(context, "gossip through a mesh gateway, but connect.enable_mesh_gateway_wan_federation is not set")
    }
    try context.channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
    try install(handlers, context, ByteBuffer())
  }

  private func install(_ handlers: [any ChannelHandler], _ context: ChannelHandlerContext, _ rest: ByteBuffer) throws {
    deadline?.cancel()
    state = .over
    try context.pipeline.syncOperations.addHandlers(
      handlers + [ProtocolViolationLogger(rejections)], position: .after(self))
    if rest.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(rest)) }
    context.pipeline.syncOperations.removeHandler(self, promise: nil)
  }
}
