import Basics
package import Model

/// The time of day at one moment, advanced by the monotonic clock. Adjustments of the system clock do not affect it.
package struct MonotonicWallClock: Sendable {
  /// Started at its first use in this process.
  static let process = MonotonicWallClock(began: WallClock.now(), at: MonotonicClock.now())

  let began: Timestamp
  /// The monotonic clock at that moment, in nanoseconds.
  let origin: UInt64

  init(began: Timestamp, at origin: UInt64) {
    self.began = began
    self.origin = origin
  }

  /// - Parameter monotonic: nanoseconds.
  func time(_ monotonic: UInt64) -> Timestamp {
    let elapsed = monotonic > origin ? monotonic - origin : 0
    let fraction = UInt64(clamping: began.nanoseconds) + elapsed % 1_000_000_000
    return Timestamp(
      seconds: began.seconds &+ Int64(elapsed / 1_000_000_000) &+ Int64(fraction / 1_000_000_000),
      nanoseconds: Int32(fraction % 1_000_000_000))
  }

  @Sendable package static func now() -> Timestamp { process.time(MonotonicClock.now()) }
}
