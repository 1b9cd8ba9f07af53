import Glibc

/// A clock that only goes forward, whatever the machine's time is set to: for durations and deadlines within this process.
public enum MonotonicClock {
  /// Nanoseconds. Only differences mean anything.
  @inlinable public static func now() -> UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return UInt64(clamping: time.tv_sec) &* 1_000_000_000 &+ UInt64(clamping: time.tv_nsec)
  }
}
