import NIOCore
import NIOEmbedded
import Testing
import ProconsulKernel

@Suite struct TurnQueueTests {
  @Test func jobsBeyondATurnRunLaterAndInOrder() {
    let loop = EmbeddedEventLoop()
    let queue = TurnQueue(loop: loop, jobsPerTurn: 3)
    var done: [Int] = []
    for number in 0..<8 { queue.run { done.append(number) } }
    loop.run()
    #expect(done == [0, 1, 2])
    loop.advanceTime(by: .microseconds(20))
    #expect(done == Array(0..<6))
    queue.run { done.append(8) }
    #expect(done.count == 6)
    loop.advanceTime(by: .microseconds(20))
    #expect(done == Array(0..<9))
  }

  @Test func whatAJobAddsWaitsForTheNextTurn() {
    let loop = EmbeddedEventLoop()
    let queue = TurnQueue(loop: loop, jobsPerTurn: 3)
    var steps = 0
    queue.add {
      steps += 1
      queue.add { steps += 1 }
    }
    loop.advanceTime(by: .microseconds(20))
    #expect(steps == 1)
    loop.advanceTime(by: .microseconds(20))
    #expect(steps == 2)
  }
}
