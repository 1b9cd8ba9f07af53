import Basics
import Glibc
import Testing

@Suite struct ClockTests {
  @Test func theMonotonicClockNeverGoesBack() {
    let readings = (0..<1000).map { _ in MonotonicClock.now() }
    #expect(readings == readings.sorted() && readings[0] > 0)
  }

  @Test func theWallClockIsThatOfTheSystem() {
    let before = Int64(time(nil))
    let (seconds, nanoseconds) = WallClock.read()
    let (whole, all) = (WallClock.seconds, WallClock.nanoseconds)
    // `time` may lag behind by a tick.
    #expect(before <= seconds && seconds <= whole && whole <= all / 1_000_000_000)
    #expect((0..<1_000_000_000).contains(nanoseconds))
  }
}
