@testable import ProconsulRaft

/// The clock of a server between two restarts: it starts anywhere and runs at its own speed.
struct ServerClock: Sendable {
  /// The start of the server in simulation time.
  var origin = MonotonicInstant(nanoseconds: 0)
  /// The clock's value at that time.
  var base: UInt64 = 0
  /// Its speed in 1/1000 of real time.
  var rate: UInt64 = 1000

  /// The current value of the clock.
  func local(_ instant: MonotonicInstant) -> MonotonicInstant {
    MonotonicInstant(nanoseconds: base + instant.since(origin) * rate / 1000)
  }

  /// The first instant at which the clock reaches this value.
  func instant(of local: MonotonicInstant) -> MonotonicInstant {
    let (product, overflow) = local.since(MonotonicInstant(nanoseconds: base)).multipliedReportingOverflow(by: 1000)
    if overflow { return MonotonicInstant(nanoseconds: .max) }
    return origin + (product / rate + (product % rate == 0 ? 0 : 1))
  }
}
