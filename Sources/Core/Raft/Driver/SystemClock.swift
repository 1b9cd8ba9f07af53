import Basics

/// The clocks of the operating system, in this module's time types.
package enum SystemClock {
  /// Unaffected by changes to the system time; comparable with the deadlines of `Monitor`.
  static func now() -> MonotonicInstant { MonotonicInstant(nanoseconds: MonotonicClock.now()) }

  @Sendable package static func wallTime() -> WallTime {
    let (seconds, nanoseconds) = WallClock.read()
    return WallTime(seconds: seconds, nanoseconds: UInt32(truncatingIfNeeded: nanoseconds))
  }
}
