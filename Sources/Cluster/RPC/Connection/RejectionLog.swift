import Basics
import Logging
import NIOCore
import ProconsulServer
import Synchronization

/// Logs why connections were rejected, at a limited rate so that rejected clients cannot flood the log.
package final class RejectionLog: Sendable {
  /// Maximum number of lines at once, and per second on average.
  private static let burst = 10.0
  private static let rate = 0.2

  private struct State {
    var bucket: TokenBucket
    /// Rejections since the last line that were not logged.
    var suppressed = 0
  }

  private let logger: Logger
  private let port: String
  private let state: Mutex<State>

  /// - Parameter port: what the log calls it.
  package init(_ logger: Logger, port: String = "server port") {
    self.logger = logger
    self.port = port
    state = Mutex(State(bucket: TokenBucket(rate: Self.rate, burst: Self.burst, now: MonotonicClock.now())))
  }

  /// - Returns: whether it was logged.
  @discardableResult
  package func log(_ reason: String, from client: SocketAddress?) -> Bool {
    let suppressed = state.withLock { state -> Int? in
      guard state.bucket.take(now: MonotonicClock.now()) else {
        state.suppressed += 1
        return nil
      }
      defer { state.suppressed = 0 }
      return state.suppressed
    }
    guard let suppressed else { return false }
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
