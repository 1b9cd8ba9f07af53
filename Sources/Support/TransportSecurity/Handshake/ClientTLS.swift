import Basics
package import NIOCore
import NIOSSL
import NIOTLS

/// TLS for one outgoing connection. No byte passes in either direction until the server's chain and name are verified.
///
/// A failed handshake closes the channel, and later handlers get a `ConnectionFailure`.
package enum ClientTLS {
  /// Puts TLS in front of all handlers of a channel, which need not be connected yet. Call it on the channel's loop.
  ///
  /// - Parameter timeout: of the handshake; nil if the caller has a deadline of its own.
  package static func add(to channel: any Channel, _ context: TLSContext, _ server: ServerName, timeout: TimeAmount?)
    throws
  {
    guard let tls = try? context.clientHandlerWithoutNameCheck(server) else {
      throw ConnectionFailure(.handshake, "tls: \"\(server.indication ?? "")\" is not a server name")
    }
    let gate = HandshakeGate(tls, server, trust: context.options.trust, timeout: timeout)
    // The gate comes first, because the TLS handler of a connected channel starts at once.
    try channel.pipeline.syncOperations.addHandler(gate, position: .first)
    try channel.pipeline.syncOperations.addHandler(tls, position: .first)
  }

  /// Completes when the server is verified, or fails with `ConnectionFailure`. Call it on the channel's loop, after `add`.
  package static func handshake(of channel: any Channel) -> EventLoopFuture<Void> {
    let pipeline = channel.pipeline.syncOperations
    if let gate = try? pipeline.handler(type: HandshakeGate.self) { return gate.outcome(on: channel.eventLoop) }
    // The gate leaves an open channel only after a success.
    let isVerified = channel.isActive && (try? pipeline.handler(type: NIOSSLClientHandler.self)) != nil
    return channel.eventLoop.makeCompletedFuture(isVerified ? .success(()) : .failure(ConnectionFailure.closed))
  }

  /// Both steps, for a channel that is connected.
  package static func secure(_ channel: any Channel, _ context: TLSContext, _ server: ServerName, timeout: TimeAmount?)
    -> EventLoopFuture<Void>
  {
    do {
      try add(to: channel, context, server, timeout: timeout)
      return handshake(of: channel)
    } catch {
      channel.close(promise: nil)
      return channel.eventLoop.makeFailedFuture(error)
    }
  }
}

/// Holds back the application's data until the handshake has ended and the names are compared.
///
/// In TLS 1.3, a server refuses the client's certificate only after the client's handshake has ended. So the gate stays to
/// describe that alert, and removes itself when the first data arrives.
private final class HandshakeGate: ChannelDuplexHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = NIOAny

  private let tls: NIOSSLClientHandler
  private let server: ServerName
  private let trust: TrustStore?
  private let timeout: TimeAmount?
  private var deadline: Scheduled<Void>?
  private var result: Result<Void, ConnectionFailure>?
  private var waiters: [EventLoopPromise<Void>] = []
  private var writes: [(data: NIOAny, promise: EventLoopPromise<Void>?)] = []

  init(_ tls: NIOSSLClientHandler, _ server: ServerName, trust: TrustStore?, timeout: TimeAmount?) {
    self.tls = tls
    self.server = server
    self.trust = trust
    self.timeout = timeout
  }

  private var isVerified: Bool { if case .success? = result { true } else { false } }

  private var failure: HandshakeFailure {
    HandshakeFailure(server, trust: trust, now: Int(clamping: WallClock.seconds))
  }

  func outcome(on loop: any EventLoop) -> EventLoopFuture<Void> {
    if let result { return loop.makeCompletedFuture { try result.get() } }
    let promise = loop.makePromise(of: Void.self)
    waiters.append(promise)
    return promise.futureResult
  }

  func handlerAdded(context: ChannelHandlerContext) {
    deadline = timeout.map {
      context.eventLoop.assumeIsolated().scheduleTask(in: $0) {
        self.refuse(.init(.handshake, "tls: handshake timed out"), context)
      }
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .handshakeCompleted? = event as? TLSUserEvent else {
      return context.fireUserInboundEventTriggered(event)
    }
    guard result == nil else { return }
    if trust != nil, !server.accepted.isEmpty {
      guard let certificate = tls.peerCertificate else {
        return refuse(.init(.certificate, "tls: the server has no certificate"), context)
      }
      if let reason = failure.refusal(certificate) { return refuse(reason, context) }
    }
    result = .success(())
    for (data, promise) in writes { context.write(data, promise: promise) }
    if !exchange(&writes, with: []).isEmpty { context.flush() }
    context.fireUserInboundEventTriggered(event)
    report()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard isVerified else { return }
    context.fireChannelRead(data)
    context.pipeline.syncOperations.removeHandler(self, promise: nil)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    switch result {
    case nil: writes.append((data, promise))
    case .success: context.write(data, promise: promise)
    case .failure(let failure): promise?.fail(failure)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    guard isVerified else { return refuse(failure.describe(error, certificate: tls.peerCertificate), context) }
    context.fireErrorCaught(error is BoringSSLError ? HandshakeFailure.describe(error) : error)
  }

  func channelInactive(context: ChannelHandlerContext) {
    refuse(.closed, context)
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    if result == nil { result = .failure(.closed) }
    report()
  }

  private func refuse(_ reason: ConnectionFailure, _ context: ChannelHandlerContext) {
    guard result == nil else { return }
    result = .failure(reason)
    report()
    context.fireErrorCaught(reason)
    context.close(promise: nil)
  }

  private func report() {
    guard let result else { return }
    deadline.take()?.cancel()
    for promise in exchange(&waiters, with: []) + exchange(&writes, with: []).compactMap(\.promise) {
      promise.completeWith(result.mapError { $0 })
    }
  }
}
