import NIOCore
import NIOHTTP2
import NIOTLS

/// Replaces the HTTP/1 handler of a connection if the TLS handshake selects HTTP/2 (RFC 9113 section 3.2).
final class ProtocolSelection: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private let http1: HTTP1Connection
  private let http2: () -> HTTP2Connection

  /// - Parameter http1: is in the pipeline during the handshake, so that deadlines and a shutdown reach the connection.
  init(replacing http1: HTTP1Connection, by http2: @escaping () -> HTTP2Connection) {
    self.http1 = http1
    self.http2 = http2
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .handshakeCompleted(let name)? = event as? TLSUserEvent else {
      return context.fireUserInboundEventTriggered(event)
    }
    let pipeline = context.pipeline.syncOperations
    if name == "h2" {
      do {
        try pipeline.addHandlers(http2().handlers)
        pipeline.removeHandler(http1, promise: nil)
      } catch {
        context.close(promise: nil)
      }
    }
    pipeline.removeHandler(self, promise: nil)
  }
}
