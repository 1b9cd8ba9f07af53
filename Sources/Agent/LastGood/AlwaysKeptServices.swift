import Basics
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

/// Follows the services that are kept whether anybody asks for them or not.
final class AlwaysKeptServices: Sendable {
  /// By token; nil once it has stopped.
  private let queries = Mutex<[String: [any PendingQuery]]?>([:])

  /// Does nothing while the tokens stay the same.
  func follow(_ services: [String], for tokens: Set<String>, _ keeper: AnswerKeeper, on loop: any EventLoop) {
    let ended = queries.withLock { queries -> [any PendingQuery] in
      guard let old = queries, Set(old.keys) != tokens else { return [] }
      queries = old.filter { tokens.contains($0.key) }
      for token in tokens where old[token] == nil {
        queries?[token] = services.map { Self.follow($0, token: token, keeper, on: loop) }
      }
      return old.filter { !tokens.contains($0.key) }.flatMap(\.value)
    }
    for query in ended { query.cancel() }
  }

  private static func follow(
    _ service: String, token: String, _ keeper: AnswerKeeper, on loop: any EventLoop
  ) -> any PendingQuery {
    let query = HealthServiceNodes(service: service)
    let repeated = RepeatedQuery(
      query, backend: keeper.backend, on: loop, beginsAtLeader: false,
      backoff: Backoff(from: .milliseconds(500), upTo: .seconds(10)), token: { token }
    ) { answer, done in
      var options = QueryOptions()
      options.token = token
      if answer.lastGoodAge == nil { keeper.record(.success(answer), of: query, options, isAlwaysKept: true) }
      done(true)
    }
    repeated.start()
    return repeated
  }

  func stop() {
    for query in queries.withLock({ $0.take() })?.flatMap(\.value) ?? [] { query.cancel() }
  }
}
