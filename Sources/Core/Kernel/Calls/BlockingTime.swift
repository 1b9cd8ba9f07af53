import Model
import NIOCore

/// The timeouts of blocking queries (Consul documentation, "Blocking Queries").
package enum BlockingTime {
  static let defaultWait = GoDuration.minutes(5)
  package static let waitMax = GoDuration.minutes(10)

  /// The requested wait within its bounds, plus jitter of up to 1/16 so that waiting clients do not all return at once.
  package static func timeout(_ asked: GoDuration) -> TimeAmount {
    let wait = bounded(asked)
    // The rest is left to `WaitTimer`, which rounds up.
    let jitter = wait.nanoseconds / 16 - 2 * wait.nanoseconds / WaitTimer.precision
    return .nanoseconds(wait.nanoseconds + Int64.random(in: 0...max(jitter, 1)))
  }

  /// The upper bound of `timeout`.
  package static func limit(_ asked: GoDuration) -> TimeAmount {
    let wait = bounded(asked)
    return .nanoseconds(wait.nanoseconds + max(wait.nanoseconds / 16, 1))
  }

  /// The remainder of the requested wait. Never zero, which would select the default.
  package static func remaining(of asked: GoDuration, after elapsed: TimeAmount) -> GoDuration {
    max(GoDuration(nanoseconds: bounded(asked).nanoseconds - elapsed.nanoseconds), .milliseconds(1))
  }

  private static func bounded(_ asked: GoDuration) -> GoDuration {
    let wait = asked.nanoseconds <= 0 ? defaultWait : asked
    return min(wait, waitMax)
  }
}
