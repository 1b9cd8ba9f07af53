import Basics
import Testing

@Test func bucketsLetASecondsWorthThroughAtOnceAndThenTheRate() {
  var bucket = TokenBucket(rate: 10, now: 0)
  #expect(admitted(12, by: &bucket, now: 0) == 10)
  #expect(admitted(1, by: &bucket, now: 99_000_000) == 0)
  #expect(admitted(2, by: &bucket, now: 100_000_001) == 1)
  #expect(admitted(20, by: &bucket, now: 60_000_000_000) == 10)
}

@Test func infiniteAndZeroRates() {
  var open = TokenBucket(rate: .infinity, now: 0)
  #expect(admitted(1000, by: &open, now: 0) == 1000)
  var closed = TokenBucket(rate: 0, now: 0)
  #expect(admitted(3, by: &closed, now: 1_000_000_000_000) == 1)
}

private func admitted(_ count: Int, by bucket: inout TokenBucket, now: UInt64) -> Int {
  var admitted = 0
  for _ in 0..<count where bucket.take(now: now) { admitted += 1 }
  return admitted
}
