import Model
import NIOCore

/// How long blocking queries wait (Consul documentation, "Blocking Queries").
package enum BlockingTime {
  static let defaultWait = GoDuration.minutes(5)
  package static let maximumWait = GoDuration.minutes(10)

  /// The asked time within bounds, plus up to a sixteenth so that many waiting clients do not return at once.
  package static func timeout(_ asked: GoDuration) -> TimeAmount {
    let wait = bounded(asked)
    return .nanoseconds(wait.nanoseconds + Int64.random(in: 0...max(wait.nanoseconds / 16, 1)))
  }

  /// The longest that `timeout` can be.
  package static func limit(_ asked: GoDuration) -> TimeAmount {
    let wait = bounded(asked)
    return .nanoseconds(wait.nanoseconds + max(wait.nanoseconds / 16, 1))
  }

  /// What is left of the asked time. Never zero, which would ask for the default.
  package static func remaining(of asked: GoDuration, after elapsed: TimeAmount) -> GoDuration {
    max(GoDuration(nanoseconds: bounded(asked).nanoseconds - elapsed.nanoseconds), .milliseconds(1))
  }

  private static func bounded(_ asked: GoDuration) -> GoDuration {
    let wait = asked.nanoseconds <= 0 ? defaultWait : asked
    return min(wait, maximumWait)
  }
}
