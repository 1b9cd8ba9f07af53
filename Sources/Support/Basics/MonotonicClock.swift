public import ProconsulSystem

/// A clock that is unaffected by changes to the system time, for durations and deadlines within this process.
public enum MonotonicClock {
  /// Nanoseconds since an arbitrary origin.
  @inlinable public static func now() -> UInt64 {
    let (seconds, nanoseconds) = Platform.monotonicTime()
    return UInt64(clamping: seconds) &* 1_000_000_000 &+ UInt64(clamping: nanoseconds)
  }
}
