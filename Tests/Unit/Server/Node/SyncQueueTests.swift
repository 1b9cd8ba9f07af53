import Synchronization
import NIOEmbedded
import Testing
@testable import ProconsulServer

@Suite struct SyncQueueTests {
  @Test func writesBeginInOrderAsOthersFinishAndTooManyAreRefused() {
    let loop = EmbeddedEventLoop()
    let queue = SyncQueue(runningMax: 2, waitingMax: 2)
    let begun = Mutex<[Int]>([])
    func add(_ number: Int) -> Bool { queue.add(on: loop) { begun.withLock { $0.append(number) } } }
    #expect((0..<5).map(add) == [true, true, true, true, false])
    #expect(begun.withLock { $0 } == [0, 1])
    queue.finished()
    #expect(add(5))
    loop.run()
    #expect(begun.withLock { $0 } == [0, 1, 2])
    for _ in 0..<4 { queue.finished() }
    loop.run()
    #expect(add(6) && add(7))
    #expect(begun.withLock { $0 } == [0, 1, 2, 3, 5, 6, 7])
  }
}
