import NIOCore
import NIOEmbedded
import ProconsulKernel
import Synchronization
import Testing

@testable import ProconsulControlPlane

@Suite struct QueryWatchTests {
  private final class Listener: Dependent {
    private let count = Mutex(0)
    var changes: Int { count.withLock { $0 } }
    func inputChanged() { count.withLock { $0 += 1 } }
  }

  /// Holds queries until the test completes them.
  private final class Server: Sendable {
    typealias Completion = @Sendable (Result<Answer<String>, ServerError>) -> Void

    private struct State {
      var indexes: [UInt64] = []
      var waiting: [Completion] = []
    }

    private let state = Mutex(State())
    /// After which index each question waited.
    var indexes: [UInt64] { state.withLock { $0.indexes } }

    func ask(_ minIndex: UInt64, _ completion: @escaping Completion) {
      state.withLock { state in
        state.indexes.append(minIndex)
        state.waiting.append(completion)
      }
    }

    func answer(_ result: Result<Answer<String>, ServerError>) {
      let waiting = state.withLock { state in
        defer { state.waiting = [] }
        return state.waiting
      }
      for completion in waiting { completion(result) }
    }
  }

  @Test func answersAreFollowedAndOnlyNewsIsTold() {
    let (loop, server, listener) = (EmbeddedEventLoop(), Server(), Listener())
    let watch = QueryWatch<String>("test", on: loop, waits: true) { position, _, completion in
      server.ask(position.index, completion)
      return nil
    }
    #expect(!watch.read(for: listener).isAnswered)
    watch.begin()
    loop.run()
    server.answer(.success(Answer(value: "a", index: 5)))
    loop.run()
    #expect(server.indexes == [0, 5])
    #expect(listener.changes == 1)
    // The time of the question has passed without a change.
    loop.advanceTime(by: .minutes(10))
    server.answer(.success(Answer(value: "a", index: 5)))
    loop.advanceTime(by: .seconds(1))
    #expect(server.indexes == [0, 5, 5])
    #expect(listener.changes == 1)
    // Its time has not passed: the token may see more.
    server.answer(.success(Answer(value: "ab", index: 5)))
    loop.advanceTime(by: .seconds(1))
    #expect(listener.changes == 2)
    for error in [ServerError.noLeader, .tokenNotFound] {
      server.answer(.failure(error))
      loop.advanceTime(by: .seconds(1))
      #expect(watch.read(for: listener).reply == "ab")
    }
    #expect(server.indexes == [0, 5, 5, 5, 5, 5])
    server.answer(.failure(.permissionDenied("")))
    let found = watch.read(for: listener)
    #expect(found.reply == nil && found.isAnswered)
    #expect(listener.changes == 3)
    watch.release(listener)
    #expect(!watch.isNeeded)
    watch.end()
  }

  @Test func aLaterIndexWithTheSameValueIsNoNews() {
    let (loop, server, listener) = (EmbeddedEventLoop(), Server(), Listener())
    let watch = QueryWatch<String>("test", on: loop, waits: true) { position, _, completion in
      server.ask(position.index, completion)
      return nil
    }
    _ = watch.read(for: listener)
    watch.begin()
    for (value, index, changes) in [("a", 5, 1), ("a", 6, 1), ("b", 7, 2)] as [(String, UInt64, Int)] {
      loop.run()
      server.answer(.success(Answer(value: value, index: index)))
      #expect(listener.changes == changes)
    }
    #expect(server.indexes == [0, 5, 6])
    watch.end()
  }

  @Test(arguments: [(1000, 3, 400), (1000, 5, 223), (0, 3, 16), (1000, 1, Int.max), (1000, 0, Int.max)])
  func serversCarryTheirPartOfTheProxiesAndSomeMore(proxies: Int, servers: Int, limit: Int) {
    #expect(ServerShare.limit(proxies: proxies, servers: servers) == limit)
  }
}
