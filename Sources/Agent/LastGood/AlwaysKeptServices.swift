import Basics
import Logging
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

/// Follows the services that are kept whether anybody asks for them or not.
final class AlwaysKeptServices: Sendable {
  private struct ServiceAndToken: Hashable {
    let service: String
    let token: String
  }

  private struct State {
    var tokens: Set<String> = []
    var queries: [any PendingQuery] = []
    /// Those that no server has answered yet.
    var missing: Set<ServiceAndToken> = []
    var isStopped = false
  }

  private let services: [String]
  private let logger: Logger
  private let scope: Scope
  private let state = Mutex(State())

  init(_ services: [String], in scope: Scope, logger: Logger) {
    self.scope = scope
    self.services = services
    self.logger = logger
  }

  /// Does nothing while the tokens stay the same.
  func follow(for tokens: Set<String>, _ keeper: AnswerKeeper, on loop: any EventLoop) {
    let ended = state.withLock { state -> [any PendingQuery] in
      guard !state.isStopped, state.tokens != tokens else { return [] }
      let wanted = Set(tokens.flatMap { token in services.map { ServiceAndToken(service: $0, token: token) } })
      let queries = wanted.map { follow($0, keeper, on: loop) }
      return exchange(&state, with: State(tokens: tokens, queries: queries, missing: wanted)).queries
    }
    for query in ended { query.cancel() }
  }

  private func follow(_ pair: ServiceAndToken, _ keeper: AnswerKeeper, on loop: any EventLoop) -> any PendingQuery {
    let query = HealthServiceNodes(service: pair.service)
    let repeated = RepeatedQuery(
      query, in: scope, backend: keeper.backend, on: loop, beginsAtLeader: false,
      backoff: Backoff(from: .milliseconds(500), upTo: .seconds(10)), token: { pair.token }
    ) { [self] answer, done in
      defer { done(true) }
      guard answer.lastGoodAge == nil else { return }
      var options = QueryOptions(in: scope)
      options.token = pair.token
      keeper.record(.success(answer), of: query, options, isAlwaysKept: true)
      if state.withLock({ $0.missing.remove(pair) != nil && $0.missing.isEmpty }) {
        logger.info("the listed services are kept", metadata: ["services": "\(services.count)"])
      }
    }
    repeated.start()
    return repeated
  }

  /// Lets the next call of `follow` begin anew, so that no query waits for the end of its back-off.
  func restart() { cancelQueries(stopping: false) }

  func stop() { cancelQueries(stopping: true) }

  private func cancelQueries(stopping: Bool) {
    let last = state.withLock { exchange(&$0, with: State(isStopped: stopping || $0.isStopped)) }
    for query in last.queries { query.cancel() }
  }
}
