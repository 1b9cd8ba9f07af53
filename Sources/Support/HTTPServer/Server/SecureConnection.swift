import Basics
package import NIOCore
import NIOSSL
import NIOTLS
package import TransportSecurity

/// Why a connection has ended before its first request.
package enum HandshakeProblem: Equatable, Sendable {
  /// The port expects TLS.
  case plaintext
  /// The port does not use TLS.
  case unexpectedTLS
  case failed(reason: String)

  /// Receives a problem and the address of the client.
  package typealias Report = @Sendable (HandshakeProblem, SocketAddress?) -> Void
}

extension ByteBuffer {
  /// The first byte of a TLS record is its type, and 22 is a handshake (RFC 8446 section 5.1).
  var beginsTLSHandshake: Bool { readableBytesView.first == 22 }
}

/// Turns away a client that sends plaintext to a TLS port, before the TLS library sees its bytes. A request of HTTP/1 gets
/// an error response.
package final class PlainRequestGuard: ChannelInboundHandler, RemovableChannelHandler {
  package typealias InboundIn = ByteBuffer
  package typealias OutboundOut = ByteBuffer

  private static let response = "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"
  /// The time that the client has to read the response and close.
  private static let closeDelay = TimeAmount.milliseconds(500)

  private let report: HandshakeProblem.Report
  private var isRefused = false

  package init(report: @escaping HandshakeProblem.Report) { self.report = report }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    guard !isRefused, let first = bytes.readableBytesView.first else { return }
    // Old clients begin in the format of SSL 2, with the highest bit set (RFC 5246 appendix E.2).
    if bytes.beginsTLSHandshake || first >= 0x80 {
      context.fireChannelRead(data)
      return context.pipeline.syncOperations.removeHandler(self, promise: nil)
    }
    isRefused = true
    report(.plaintext, context.remoteAddress)
    let isHTTP2 = bytes.readableBytesView.starts(with: "PRI ".utf8)
    guard (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(first), !isHTTP2 else { return context.close(promise: nil) }
    context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: Self.response)), promise: nil)
    context.close(mode: .output, promise: nil)
    let channel = context.channel
    context.eventLoop.scheduleTask(in: Self.closeDelay) { channel.close(promise: nil) }
  }
}

/// Closes a connection that begins a TLS handshake at a port without TLS.
package final class UnexpectedTLSGuard: ChannelInboundHandler, RemovableChannelHandler {
  package typealias InboundIn = ByteBuffer

  private let report: HandshakeProblem.Report

  package init(report: @escaping HandshakeProblem.Report) { self.report = report }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if unwrapInboundIn(data).beginsTLSHandshake {
      report(.unexpectedTLS, context.remoteAddress)
      return context.close(promise: nil)
    }
    context.fireChannelRead(data)
    context.pipeline.syncOperations.removeHandler(self, promise: nil)
  }
}

/// Reports why a handshake has failed, unless the client has only disconnected, as probes of the port do.
package final class HandshakeReporter: ChannelInboundHandler, RemovableChannelHandler {
  package typealias InboundIn = ByteBuffer

  private let report: HandshakeProblem.Report

  package init(report: @escaping HandshakeProblem.Report) { self.report = report }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if case NIOSSLError.handshakeFailed = error {
      let failure = HandshakeFailure.describe(error)
      if failure.kind != .closed { report(.failed(reason: failure.description), context.remoteAddress) }
    }
    context.fireErrorCaught(error)
  }

  package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    context.fireUserInboundEventTriggered(event)
    if case .handshakeCompleted? = event as? TLSUserEvent {
      context.pipeline.syncOperations.removeHandler(self, promise: nil)
    }
  }
}

extension ServerTLS {
  /// All handlers that a TLS port needs in front of its protocol, in their order.
  package func handlers(timeout: TimeAmount, report: @escaping HandshakeProblem.Report) -> [any ChannelHandler] {
    [PlainRequestGuard(report: report)] + handlers + [
      HandshakeReporter(report: report), HandshakeDeadline(timeout: timeout),
    ]
  }
}

/// Closes a connection whose handshake takes too long.
package final class HandshakeDeadline: ChannelInboundHandler, RemovableChannelHandler {
  package typealias InboundIn = ByteBuffer

  private let timeout: TimeAmount
  private var deadline: Scheduled<Void>?

  package init(timeout: TimeAmount) { self.timeout = timeout }

  package func handlerAdded(context: ChannelHandlerContext) {
    let channel = context.channel
    deadline = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
  }

  package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    context.fireUserInboundEventTriggered(event)
    if case .handshakeCompleted? = event as? TLSUserEvent {
      context.pipeline.syncOperations.removeHandler(self, promise: nil)
    }
  }

  package func handlerRemoved(context: ChannelHandlerContext) { deadline?.cancel() }
}
