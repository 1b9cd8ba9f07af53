import ProconsulSystem
import ProconsulTestIsolation
import Synchronization
import Testing

@Suite(.exclusive) struct WorkerThreadTests {
  private let worker = WorkerThread(name: "test")

  @Test func jobsRunInTheOrderInWhichTheyWereAdded() {
    let seen = Mutex<[Int]>([])
    for number in 0..<1000 { worker.run { seen.withLock { $0.append(number) } } }
    worker.runAndWait()
    #expect(seen.withLock { $0 } == Array(0..<1000))
  }

  @Test func aDelayedJobHoldsUpNoOtherAndRunsOnceItIsDue() {
    let seen = Monitor<[String]>([])
    worker.run(after: .seconds(3600)) { seen.withLockAndNotify { $0.append("much later") } }
    worker.runAndWait { seen.withLock { $0.append("now") } }
    worker.run(after: .milliseconds(20)) { seen.withLockAndNotify { $0.append("soon") } }
    #expect(seen.waitUntil { $0.count > 1 ? $0 : nil } == ["now", "soon"])
  }

  @Test func jobsFromManyThreadsNeverOverlap() throws {
    let running = Atomic(0)
    let overlaps = Atomic(0)
    let threads = (0..<4).map { _ in
      SystemThread.start(name: "caller") { @Sendable [worker] in
        for _ in 0..<500 {
          worker.runAndWait {
            if running.add(1, ordering: .relaxed).oldValue > 0 { overlaps.add(1, ordering: .relaxed) }
            running.subtract(1, ordering: .relaxed)
          }
        }
      }
    }
    for thread in threads { try #require(thread).join() }
    #expect(overlaps.load(ordering: .relaxed) == 0)
  }
}
