import Synchronization
import Testing

@testable import ProconsulKernel
@testable import ProconsulServer

/// Observers are notified of every leadership, including the current one.
@Suite struct LeadershipTests {
  @Test func observersHearOfEveryBeginning() {
    let leadership = Leadership()
    let count = Mutex(0)
    leadership.observe { count.withLock { $0 += 1 } }
    #expect(!leadership.wasAcquired)
    leadership.acquired(term: 2)
    leadership.lost()
    leadership.acquired(term: 2)
    #expect(leadership.wasAcquired)
    #expect(count.withLock { $0 } == 2)
  }

  @Test func leadershipThatWasGainedCountsForNothingWithoutALease() {
    let leadership = Leadership()
    leadership.acquired(term: 2)
    #expect(!leadership.isLeading)
  }

  @Test func aLateObserverHearsOfThePresentLeadership() {
    let leadership = Leadership()
    leadership.acquired(term: 2)
    let count = Mutex(0)
    leadership.observe { count.withLock { $0 += 1 } }
    #expect(count.withLock { $0 } == 1)
  }
}
