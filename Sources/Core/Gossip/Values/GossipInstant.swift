import Basics
import Model

/// A point on a clock that never jumps. Only differences mean anything.
package struct GossipInstant: Sendable, Hashable, Comparable {
  package var nanoseconds: Int64

  package init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

  package static func < (a: Self, b: Self) -> Bool { a.nanoseconds < b.nanoseconds }

  /// Saturates: a deadline beyond the end of the clock is never reached.
  static func + (instant: Self, duration: GoDuration) -> Self {
    let (sum, overflow) = instant.nanoseconds.addingReportingOverflow(duration.nanoseconds)
    return Self(nanoseconds: overflow ? (duration.nanoseconds > 0 ? .max : .min) : sum)
  }

  /// - Parameter step: nanoseconds.
  func roundedUp(toMultipleOf step: Int64) -> Self {
    self + GoDuration(nanoseconds: (step - nanoseconds % step) % step)
  }

  static func - (a: Self, b: Self) -> GoDuration {
    let (difference, overflow) = a.nanoseconds.subtractingReportingOverflow(b.nanoseconds)
    return GoDuration(nanoseconds: overflow ? .max : difference)
  }
}

extension GoDuration {

  static func + (a: GoDuration, b: GoDuration) -> GoDuration {
    let (sum, overflow) = a.nanoseconds.addingReportingOverflow(b.nanoseconds)
    return GoDuration(nanoseconds: overflow ? .max : sum)
  }

  static func - (a: GoDuration, b: GoDuration) -> GoDuration {
    let (difference, overflow) = a.nanoseconds.subtractingReportingOverflow(b.nanoseconds)
    return GoDuration(nanoseconds: overflow ? .min : difference)
  }
}

extension SeededRandom {
  /// Uniform in 0 ..< `limit`.
  mutating func part(of limit: GoDuration) -> GoDuration {
    guard limit.nanoseconds > 0 else { return .zero }
    return GoDuration(nanoseconds: Int64.random(in: 0..<limit.nanoseconds, using: &self))
  }
}
