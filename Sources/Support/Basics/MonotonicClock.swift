import Glibc

/// A clock that is unaffected by changes to the system time, for durations and deadlines within this process.
public enum MonotonicClock {
  /// Nanoseconds since an arbitrary origin.
  @inlinable public static func now() -> UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return UInt64(clamping: time.tv_sec) &* 1_000_000_000 &+ UInt64(clamping: time.tv_nsec)
  }
}
