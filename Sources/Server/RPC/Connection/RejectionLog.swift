import Basics
package import Logging
package import NIOCore
import Synchronization

/// Logs why connections were rejected, at a limited rate so that rejected clients cannot flood the log.
package final class RejectionLog: Sendable {
  private let logger: Logger
  private let port: String
  private let throttle = Mutex(LogThrottle())
  /// The agents whose handshakes fail because of a certificate.
  let agents = Mutex(RefusedCallers())

  /// - Parameter port: what the log calls it.
  package init(_ logger: Logger, port: String = "server port") {
    self.logger = logger
    self.port = port
  }

  /// - Returns: whether it was logged.
  @discardableResult
  package func log(_ reason: String, from client: SocketAddress?) -> Bool {
    guard let suppressed = throttle.withLock({ $0.admit(now: MonotonicClock.now()) }) else { return false }
    var metadata: Logger.Metadata = ["from": "\(client?.description ?? "?")", "reason": "\(reason)"]
    if suppressed > 0 { metadata["others"] = "\(suppressed)" }
    logger.warning("rejected a connection to the \(port)", metadata: metadata)
    return true
  }
}

/// Invalid input from a peer: an event that a protocol's handler fires before it closes the connection.
struct ProtocolViolation: Sendable {
  var reason: String
}

/// Logs protocol violations on established connections.
final class ProtocolViolationLogger: ChannelInboundHandler {
  typealias InboundIn = Any

  private let rejections: RejectionLog

  init(_ rejections: RejectionLog) { self.rejections = rejections }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if let violation = event as? ProtocolViolation { rejections.log(violation.reason, from: context.remoteAddress) }
    context.fireUserInboundEventTriggered(event)
  }
}
