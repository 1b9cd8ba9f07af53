import Testing

@testable import Basics

struct RefusedCallersTests {
  private static let second: UInt64 = 1_000_000_000

  static let cases: [(refusals: [UInt64], now: UInt64, isReported: Bool)] = [
    ([10], 11, false), ([10, 11, 12], 12, false), ([10, 12, 14], 15, true), ([10, 12, 14], 23, false),
    ([10, 40], 100, true), ([10, 40], 105, false), ([10, 200], 201, false),
  ]

  @Test(arguments: cases) func `A caller is reported while it keeps failing`(
    refusals: [UInt64], now: UInt64, isReported: Bool
  ) {
    var callers = RefusedCallers()
    for time in refusals { callers.add("10.0.0.1", reason: .closed, now: time * Self.second) }
    #expect(callers.persistent(now: now * Self.second).map(\.address) == (isReported ? ["10.0.0.1"] : []))
  }

  @Test func `Strangers cannot grow the table, and their entries expire`() {
    var callers = RefusedCallers()
    for time in [10 * Self.second, 15 * Self.second] {
      for number in 0..<1000 { callers.add("\(number)", reason: .closed, now: time) }
    }
    #expect(callers.persistent(now: 15 * Self.second).count == RefusedCallers.countMax)
    for time in [200 * Self.second, 205 * Self.second] { callers.add("late", reason: .closed, now: time) }
    #expect(callers.persistent(now: 205 * Self.second).map(\.address) == ["late"])
  }
}
