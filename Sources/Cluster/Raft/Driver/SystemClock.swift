import Basics

/// The clocks of the operating system, as times of this room.
package enum SystemClock {
  /// Runs on while the machine's time is set; comparable with deadlines of `Monitor`.
  static func now() -> MonotonicInstant { MonotonicInstant(nanoseconds: MonotonicClock.now()) }

  @Sendable package static func wallTime() -> WallTime {
    let (seconds, nanoseconds) = WallClock.read()
    return WallTime(seconds: seconds, nanoseconds: UInt32(truncatingIfNeeded: nanoseconds))
  }
}
