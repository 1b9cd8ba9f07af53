import NIOEmbedded
import ProconsulRaft
import Synchronization
import Testing

@testable import ProconsulServer

@Suite struct LeaderConfirmationsTests {
  private final class Record: Sendable {
    let requests = Mutex<[LeaderConfirmations.Completion]>([])
    let outcomes = Mutex<[String]>([])
  }

  private let record = Record()
  private let confirmations: LeaderConfirmations
  private var requestCount: Int { record.requests.withLock { $0.count } }
  private var outcomes: [String] { record.outcomes.withLock { $0 } }

  init() {
    confirmations = LeaderConfirmations { [record] request in record.requests.withLock { $0.append(request) } }
  }

  private func read(_ name: String, on loop: EmbeddedEventLoop) {
    confirmations.confirm(on: loop) { [record] result in
      record.outcomes.withLock { $0.append((try? result.get()) == nil ? "\(name) failed" : name) }
    }
  }

  private func answer(_ request: Int, with result: Result<Void, RaftError> = .success(())) {
    record.requests.withLock { $0[request] }(result)
  }

  @Test func theReadsOfOneTurnShareAConfirmationAndItsFailure() {
    let loop = EmbeddedEventLoop()
    for name in ["a", "b"] { read(name, on: loop) }
    loop.run()
    #expect(requestCount == 1 && outcomes.isEmpty)
    answer(0, with: .failure(.leadershipLost))
    loop.run()
    #expect(outcomes == ["a failed", "b failed"])
  }

  @Test func aReadDoesNotUseAConfirmationThatWasRequestedBeforeItArrived() {
    let loop = EmbeddedEventLoop()
    read("early", on: loop)
    loop.run()
    read("late", on: loop)
    answer(0)
    loop.run()
    #expect(requestCount == 2 && outcomes == ["early"])
    answer(1)
    loop.run()
    #expect(outcomes == ["early", "late"])
  }

  @Test func eachReadContinuesOnItsOwnLoop() {
    let (first, second) = (EmbeddedEventLoop(), EmbeddedEventLoop())
    read("first", on: first)
    read("second", on: second)
    first.run()
    second.run()
    for request in 0..<requestCount { answer(request) }
    second.run()
    #expect(outcomes == ["second"])
    first.run()
    #expect(outcomes == ["second", "first"])
  }
}
