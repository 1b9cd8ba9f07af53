import Testing

@testable import ProconsulKernel
@testable import ProconsulStore

struct FairQueueTests {
  @Test func `Callers take turns, however much each has brought`() {
    var queue = FairQueue<String>()
    for (job, caller) in [("a1", 1), ("a2", 1), ("a3", 1), ("b1", 2), ("c1", 3), ("b2", 2)] {
      _ = queue.add(job, for: caller, delayMax: .max, now: 0)
    }
    let order = (0..<7).map { _ in queue.next() }
    #expect(order == ["a1", "b1", "c1", "a2", "b2", "a3", nil])
  }

  @Test func `Only the caller whose work has waited too long is refused, and only until that is done`() {
    var queue = FairQueue<String>()
    var admitted = [queue.add("first", for: 1, delayMax: 10, now: 0)]
    admitted.append(queue.add("late", for: 1, delayMax: 10, now: 11))
    admitted.append(queue.add("other", for: 2, delayMax: 10, now: 11))
    _ = queue.next()
    admitted.append(queue.add("again", for: 1, delayMax: 10, now: 12))
    #expect(admitted == [true, false, true, true])
  }
}
