import Glibc

/// The time of day, for timestamps and expiry times. It jumps when the system time is set.
public enum WallClock {
  /// Seconds since 1970-01-01T00:00:00Z, negative for earlier times, and nanoseconds within the second.
  @inlinable public static func read() -> (seconds: Int64, nanoseconds: Int32) {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return (Int64(time.tv_sec), Int32(truncatingIfNeeded: time.tv_nsec))
  }

  /// Since 1970.
  @inlinable public static var seconds: Int64 { read().seconds }

  /// Since 1970.
  @inlinable public static var nanoseconds: Int64 {
    let (seconds, nanoseconds) = read()
    return seconds &* 1_000_000_000 &+ Int64(nanoseconds)
  }
}
