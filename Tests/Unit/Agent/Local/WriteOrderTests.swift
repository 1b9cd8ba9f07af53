import Synchronization
import Testing

@testable import ProconsulLocalAgent

@Suite struct WriteOrderTests {
  @Test("writes of different entries run concurrently, a second one of the same entry waits for the first")
  func order() {
    let retried = Mutex<[String]>([])
    var order = WriteOrder()
    func take(_ entries: [String], _ name: String) -> Bool {
      order.take(entries) { retried.withLock { $0.append(name) } }
    }
    #expect(take(["a", "b"], "first"))
    #expect(take(["c"], "beside"))
    #expect(!take(["b", "d"], "second"))
    #expect(!take(["a"], "third"))
    #expect(take(["d"], "the second locked nothing"))
    for retry in order.release(["c"]) { retry() }
    #expect(retried.withLock { $0 } == [])
    for retry in order.release(["a", "b"]) { retry() }
    #expect(retried.withLock { $0.sorted() } == ["second", "third"])
    #expect(take(["a", "b"], "again"))
  }
}
