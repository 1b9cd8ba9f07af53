import Basics
import Model
import NIOCore
import NIOEmbedded
import ProconsulTestSeed
import Synchronization
import Testing

@testable import ProconsulKernel

struct WaitTimerTests {
  private final class Fired: Sendable {
    let numbers = Mutex<[Int]>([])
  }

  @Test(arguments: [1, 1000, 999_999, 50_000_000, 300_000_000_000] as [Int64])
  func `A wait ends neither early nor more than a sixteenth late`(nanoseconds: Int64) {
    let asked = GoDuration(nanoseconds: nanoseconds)
    var random = SeededRandom(seed: TestSeed.value)
    for _ in 1...1000 {
      let now = NIODeadline.uptimeNanoseconds(.random(in: 0...1 << 50, using: &random))
      let wait = WaitTimer.deadline(BlockingTime.timeout(asked), after: now) - now
      #expect(wait.nanoseconds >= nanoseconds && wait <= BlockingTime.limit(asked))
    }
  }

  @Test func `Thousands of waits share a few deadlines`() {
    let deadlines = (1...5000).map { _ in WaitTimer.deadline(BlockingTime.timeout(.zero), after: .uptimeNanoseconds(7))
    }
    #expect((10...20).contains(Set(deadlines).count))
  }

  @Test func `Cancelling a timer leaves those with the same deadline`() {
    let loop = EmbeddedEventLoop()
    let fired = Fired()
    let timers = (0..<4).map { number in
      WaitTimer(.seconds(number < 3 ? 60 : 90), on: loop) { fired.numbers.withLock { $0.append(number) } }
    }
    timers[1].cancel()
    timers[3].cancel()
    loop.advanceTime(by: .seconds(59))
    #expect(fired.numbers.withLock { $0 } == [])
    loop.advanceTime(by: .seconds(59))
    #expect(fired.numbers.withLock { $0 } == [0, 2])
  }
}
