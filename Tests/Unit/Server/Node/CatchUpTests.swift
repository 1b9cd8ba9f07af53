import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import ProconsulKernel
@testable import ProconsulServer

@Suite("Catching up with the leader")
struct CatchUpTests {
  private final class Log: Sendable {
    let applied = Mutex<UInt64>(0)
    let questions = Mutex<[@Sendable (UInt64?) -> Void]>([])
    let done = Mutex<[String]>([])
  }

  private let loop = EmbeddedEventLoop()
  private let log = Log()

  private func catchUp() -> CatchUp {
    let catchUp = CatchUp(on: loop)
    let log = log
    catchUp.connect(
      CatchUp.Indexes(applied: { log.applied.withLock { $0 } }) { answer in
        log.questions.withLock { $0.append(answer) }
      })
    return catchUp
  }

  private func run(_ catchUp: CatchUp, _ name: String) {
    catchUp.run { [log] _ in log.done.withLock { $0.append(name) } }
  }

  private func answer(_ question: Int, _ index: UInt64?) { log.questions.withLock { $0[question] }(index) }
  private var questions: Int { log.questions.withLock { $0.count } }
  private var done: [String] { log.done.withLock { $0 } }

  @Test func whoWaitsGoesOnWhenTheLeadersIndexIsApplied() {
    let catchUp = catchUp()
    run(catchUp, "a")
    answer(0, 7)
    loop.advanceTime(by: .milliseconds(50))
    #expect(done == [])
    log.applied.withLock { $0 = 7 }
    loop.advanceTime(by: .milliseconds(5))
    #expect(done == ["a"])
  }

  /// The answer to the first question may be older than what the second looks for.
  @Test func whoComesLaterIsServedByTheNextQuestion() {
    let catchUp = catchUp()
    for name in ["a", "b", "c"] { run(catchUp, name) }
    #expect(questions == 1)
    answer(0, 0)
    #expect(done == ["a"])
    #expect(questions == 1)
    loop.advanceTime(by: CatchUp.pause)
    #expect(questions == 2)
    answer(1, 0)
    #expect(done == ["a", "b", "c"])
    loop.advanceTime(by: .seconds(1))
    #expect(questions == 2)
    run(catchUp, "d")
    #expect(questions == 3)
  }

  @Test func whatDoesNotArriveIsNotWaitedForLong() {
    let catchUp = catchUp()
    run(catchUp, "a")
    answer(0, 7)
    loop.advanceTime(by: CatchUp.timeout)
    #expect(done == ["a"])
  }

  @Test func withoutALeaderTheStateHasToDo() {
    let catchUp = catchUp()
    run(catchUp, "a")
    answer(0, nil)
    #expect(done == ["a"])
    let alone = CatchUp(on: loop)
    run(alone, "b")
    #expect(done == ["a", "b"])
  }
}
