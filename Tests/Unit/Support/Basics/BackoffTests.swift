import Basics
import Testing

@Suite struct BackoffTests {
  private let backoff = Backoff(from: .milliseconds(100), upTo: .seconds(1))

  @Test(arguments: [
    (0, 100), (1, 100), (2, 200), (4, 800), (5, 1000), (38, 1000), (64, 1000), (65, 1000), (Int.max, 1000),
  ])
  func theDelayDoublesUpToTheLimit(failures: Int, milliseconds: Int) {
    #expect(backoff.delay(after: failures) == .milliseconds(milliseconds))
  }

  @Test func theDelayNeverShrinks() {
    let unlimited = Backoff(from: .nanoseconds(3), upTo: .seconds(Int64.max))
    let delays = (1...200).map(unlimited.nanoseconds)
    #expect(delays == delays.sorted())
  }

  @Test func jitterSpreadsDelaysWithinItsRange() {
    let delays = (0..<100).map { _ in backoff.delay(after: 2, jitter: 0.5...1) }
    #expect(delays.allSatisfy { $0 >= .milliseconds(100) && $0 <= .milliseconds(200) })
    #expect(Set(delays).count > 1)
  }
}
