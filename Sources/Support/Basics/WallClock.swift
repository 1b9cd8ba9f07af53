import Glibc

/// The time of day, for what people see and what ends at a time. It jumps when somebody sets it.
public enum WallClock {
  /// Since 1970-01-01T00:00:00Z: whole seconds, negative before, and what is left of the next one.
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
