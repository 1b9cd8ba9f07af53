public import ProconsulSystem

/// The time of day, for timestamps and expiry times. It jumps when the system time is set.
public enum WallClock {
  /// Seconds since 1970-01-01T00:00:00Z, negative for earlier times, and nanoseconds within the second.
  @inlinable public static func read() -> (seconds: Int64, nanoseconds: Int32) {
    let (seconds, nanoseconds) = Platform.realTime()
    return (Int64(seconds), Int32(truncatingIfNeeded: nanoseconds))
  }

  /// Since 1970.
  @inlinable public static var seconds: Int64 { read().seconds }

  /// Since 1970.
  @inlinable public static var nanoseconds: Int64 {
    let (seconds, nanoseconds) = read()
    return seconds &* 1_000_000_000 &+ Int64(nanoseconds)
  }
}
