import Synchronization
import Testing

@testable import ProconsulLocalAgent

@Suite struct SyncRoundTests {
  /// Answers on demand.
  private final class Writer: Sendable {
    struct State {
      var started: [SyncAction] = []
      var open: [(action: SyncAction, settled: @Sendable (Bool) -> Void)] = []
      var result: Bool?
    }
    let state = Mutex(State())

    func round(_ actions: [SyncAction]) -> SyncRound {
      SyncRound(actions) { action, settled in
        self.state.withLock {
          $0.started.append(action)
          $0.open.append((action, settled))
        }
      } completion: { success in
        self.state.withLock { $0.result = success }
      }
    }

    var started: [SyncAction] { state.withLock { $0.started } }
    var result: Bool? { state.withLock { $0.result } }

    func answer(_ success: Bool = true) {
      let settled = state.withLock { state in state.open.isEmpty ? nil : state.open.removeFirst().settled }
      settled?(success)
    }
  }

  @Test("the node comes first, then new services, then the removal of old ones, then checks")
  func order() {
    let writer = Writer()
    let round = writer.round([
      .registerCheck(id: "n"), .deregisterService(id: "b"), .registerService(id: "a", checks: []), .updateNode,
    ])
    round.run()
    #expect(writer.started == [.updateNode])
    writer.answer()
    #expect(writer.started == [.updateNode, .registerService(id: "a", checks: [])])
    writer.answer()
    #expect(writer.started.last == .deregisterService(id: "b"))
    writer.answer()
    #expect(writer.started.last == .registerCheck(id: "n"))
    #expect(writer.result == nil)
    writer.answer()
    #expect(writer.result == true)
  }

  @Test("a service is removed before another takes over its check")
  func cededCheck() {
    let writer = Writer()
    let removal = SyncAction.deregisterService(id: "old", hasCededCheck: true)
    writer.round([.registerService(id: "new", checks: ["c"]), removal]).run()
    #expect(writer.started == [removal])
  }

  @Test("if the node is not synced, nothing else is written")
  func refusedNode() {
    let writer = Writer()
    let round = writer.round([.updateNode, .deregisterService(id: "b"), .registerCheck(id: "n")])
    round.run()
    writer.answer(false)
    #expect(writer.started == [.updateNode])
    #expect(writer.result == false)
  }

  @Test("a few writes run at the same time; one that fails does not stop the others")
  func parallel() {
    let writer = Writer()
    let actions = (0..<20).map { SyncAction.registerCheck(id: "c\($0)") }
    writer.round(actions).run()
    #expect(writer.started == Array(actions[..<SyncRound.parallelWrites]))
    writer.answer(false)
    for _ in 1..<20 { writer.answer() }
    #expect(writer.started == actions)
    #expect(writer.result == false)
  }

  @Test("an empty round ends immediately, and many immediate answers do not grow the stack")
  func extremes() {
    let results = Mutex<[Bool]>([])
    for count in [0, 200_000] {
      SyncRound((0..<count).map { .registerCheck(id: "\($0)") }) { _, settled in
        settled(true)
      } completion: { result in
        results.withLock { $0.append(result) }
      }.run()
    }
    #expect(results.withLock { $0 } == [true, true])
  }
}
