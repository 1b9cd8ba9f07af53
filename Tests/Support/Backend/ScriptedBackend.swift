package import Model
package import NIOCore
package import ProconsulKernel
package import Synchronization

package enum ServerCondition: CaseIterable, Sendable {
  case well
  /// Every query fails.
  case gone
  /// Every query waits.
  case frozen
}

/// Servers whose replies a test derives from a `Content` of its own. They support blocking queries and outages, and refuse writes
/// and snapshots.
package final class ScriptedBackend<Content: Sendable>: Backend {
  package struct Call: Sendable {
    package let query: any ReadQuery
    package let options: QueryOptions
    /// The index that the reply will have.
    package let index: UInt64
  }

  /// Returns a value of the query's type `Reply`.
  package typealias Script = @Sendable (inout Content, Call) -> Result<any Sendable, ServerError>

  private final class Waiting: PendingQuery {
    typealias Completion = @Sendable (_ index: Result<UInt64, ServerError>) -> Void

    let minIndex: UInt64
    let completion: Mutex<Completion?>

    init(minIndex: UInt64, _ completion: @escaping Completion) {
      self.minIndex = minIndex
      self.completion = Mutex(completion)
    }

    var isOver: Bool { completion.withLock { $0 == nil } }
    func cancel() { completion.withLock { $0 = nil } }
  }

  package let datacenter = "dc1"
  package let datacenters = ["dc1"]
  package let leaderAddress = ""
  package let peerAddresses: [String] = []
  /// Changing it directly wakes no query: `change` does.
  package let content: Mutex<Content>
  private let script: Script
  private let answersAtOnce: Bool
  private let state: Mutex<(condition: ServerCondition, index: UInt64, queries: [Waiting])>

  /// - Parameter answersAtOnce: whether a query that need not wait completes before the call returns, as on a server. Otherwise it
  ///   completes in a later turn of its event loop, as on a client agent.
  package init(_ content: Content, index: UInt64 = 1, answersAtOnce: Bool = true, script: @escaping Script) {
    self.content = Mutex(content)
    self.script = script
    self.answersAtOnce = answersAtOnce
    state = Mutex((.well, index, []))
  }

  package var index: UInt64 { state.withLock { $0.index } }
  /// The number of queries that are neither answered nor cancelled.
  package var waiting: Int { state.withLock { $0.queries.count { !$0.isOver } } }
  package var leaderSilence: GoDuration? { state.withLock { $0.condition } == .well ? nil : .seconds(2) }

  /// Changes the content at a new index.
  package func change(_ body: (inout Content) -> Void) {
    content.withLock { body(&$0) }
    state.withLock { $0.index += 1 }
    answerQueries()
  }

  /// - Parameter changing: whether the index grows at the same moment.
  package func become(_ condition: ServerCondition, changing: Bool = false) {
    state.withLock { state in
      state.condition = condition
      if changing { state.index += 1 }
    }
    answerQueries()
  }

  /// The index with which a query is answered now, or its error; nil if it has to wait.
  private func outcome(after minIndex: UInt64) -> Result<UInt64, ServerError>? {
    state.withLock { state in
      switch state.condition {
      case .well: state.index > minIndex ? .success(state.index) : nil
      case .gone: .failure(.noServers)
      case .frozen: nil
      }
    }
  }

  private func answerQueries() {
    for query in state.withLock({ $0.queries }) {
      if let outcome = outcome(after: query.minIndex) { query.completion.withLock { $0.take() }?(outcome) }
    }
    state.withLock { $0.queries.removeAll(where: \.isOver) }
  }

  private func answer<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, at index: UInt64
  ) -> Result<Answer<Query.Reply>, ServerError> {
    content.withLock { script(&$0, Call(query: query, options: options, index: index)) }.flatMap { reply in
      guard let reply = reply as? Query.Reply else {
        return .failure(.invalid("the script has no reply to \(Query.method)"))
      }
      return .success(Answer(value: reply, index: index))
    }
  }

  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    if answersAtOnce, let index = outcome(after: options.minIndex) {
      completion(index.flatMap { answer(query, options, at: $0) })
      return nil
    }
    let waiting = Waiting(minIndex: options.minIndex) { [self] index in
      let result = index.flatMap { answer(query, options, at: $0) }
      if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
    }
    state.withLock { $0.queries.append(waiting) }
    loop.execute { self.answerQueries() }
    return waiting
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) { refuse(completion) }

  package func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) { refuse(completion) }

  package func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) { refuse(completion) }

  private func refuse<Reply>(_ completion: (Result<Reply, ServerError>) -> Void) {
    if state.withLock({ $0.condition }) != .frozen { completion(.failure(.noServers)) }
  }
}

extension ScriptedBackend where Content == Void {
  /// Every call fails, as on an agent that knows no servers.
  package static func absent() -> ScriptedBackend { ScriptedBackend(()) { _, _ in .failure(.noServers) } }

  /// No call ever completes.
  package static func frozen() -> ScriptedBackend {
    let backend = absent()
    backend.become(.frozen)
    return backend
  }
}
