import Basics

/// A point on a clock that never jumps. Only differences mean anything.
package struct MonotonicInstant: Sendable, Hashable, Comparable {
  package var nanoseconds: UInt64

  package init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

  static let never = Self(nanoseconds: .max)

  @inlinable
  package static func < (left: Self, right: Self) -> Bool { left.nanoseconds < right.nanoseconds }

  /// Saturates instead of overflowing: a deadline beyond the end of the clock is "never".
  static func + (instant: Self, nanoseconds: UInt64) -> Self {
    let (sum, overflow) = instant.nanoseconds.addingReportingOverflow(nanoseconds)
    return Self(nanoseconds: overflow ? .max : sum)
  }

  /// Time since an earlier instant; 0 if `earlier` is not earlier.
  func since(_ earlier: Self) -> UInt64 {
    nanoseconds > earlier.nanoseconds ? nanoseconds - earlier.nanoseconds : 0
  }

  func duration(since earlier: Self) -> Duration { .nanoseconds(Int64(clamping: since(earlier))) }
}

/// Wall-clock time as log entries carry it (`AppendedAt`). Informational; nothing is ever decided by it.
package struct WallTime: Sendable, Hashable {
  /// Seconds since 1970-01-01T00:00:00Z, negative before.
  package var seconds: Int64
  /// 0 … 999,999,999.
  package var nanoseconds: UInt32

  package init(seconds: Int64, nanoseconds: UInt32) {
    self.seconds = seconds
    self.nanoseconds = nanoseconds
  }

  /// "Unset", which the protocol writes as 0001-01-01T00:00:00Z. Entries that were created by seeding carry it.
  package static let unset = WallTime(seconds: -62_135_596_800, nanoseconds: 0)
}

extension SeededRandom {
  /// Uniform in `base ..< 2 × base`: what the protocol calls a random timeout.
  mutating func timeout(_ base: UInt64) -> UInt64 {
    guard base > 0, base < UInt64.max / 2 else { return base }
    return base + UInt64.random(in: 0..<base, using: &self)
  }
}
