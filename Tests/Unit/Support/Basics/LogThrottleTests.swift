import Basics
import Testing

@Test func aLogThrottleAdmitsABurstAndThenCountsWhatItSuppressed() {
  var throttle = LogThrottle(burst: 2, interval: .seconds(5))
  let seconds: [UInt64] = [100, 100, 100, 104, 106, 107, 200, 200, 200]
  #expect(seconds.map { throttle.admit(now: $0 * 1_000_000_000) } == [0, 0, nil, nil, 2, nil, 1, 0, nil])
}
