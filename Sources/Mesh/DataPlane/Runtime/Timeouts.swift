import Model
import NIOCore

/// The timeouts that cannot be configured.
enum Timeouts {
  /// From accepting a connection until the end of its TLS handshake.
  static var handshake: TimeAmount { .seconds(10) }
  /// From the first byte of an HTTP/1 request until the end of its head.
  static var requestHead: TimeAmount { .seconds(10) }
  /// How long a request may be idle, unless its route says otherwise.
  static var streamIdle: TimeAmount { .minutes(5) }
  /// How long a downstream connection or a tunnel may be idle.
  static var downstreamIdle: TimeAmount { .hours(1) }
  /// How long a caller keeps a `PersistentConnection` without a tunnel. The callee waits twice as long, so that it
  /// rarely closes a connection that the caller is about to reuse.
  static var idlePersistentConnection: TimeAmount { .seconds(15) }
  /// How long a pooled upstream connection may be idle.
  static var upstreamIdle: TimeAmount { .seconds(60) }
}

extension GoDuration {
  /// As a timeout: zero selects the default, and a negative value disables it.
  func timeout(default defaultValue: TimeAmount) -> TimeAmount {
    if self == .zero { return defaultValue }
    if self < .zero { return .unlimited }
    return min(.nanoseconds(nanoseconds), .unlimited)
  }
}

extension TimeAmount {
  /// A year, so that sums of timeouts cannot overflow.
  static var unlimited: TimeAmount { .hours(365 * 24) }
  var seconds: Double { Double(nanoseconds) / 1e9 }
}
