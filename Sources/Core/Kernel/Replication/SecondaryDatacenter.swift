import Model
import NIOCore
import ProconsulAuthorization
import ProconsulStore
import Synchronization

/// A secondary datacenter's link to the primary: which requests to forward, and how to send them.
package final class SecondaryDatacenter: Sendable {
  private struct WeakBackend {
    weak var value: (any Backend & AnyObject)?
  }

  package let primary: PrimaryDatacenter
  private let datacenter: String
  private let state: @Sendable () -> StateSnapshot
  private let token: Mutex<Secret>
  private let backend = Mutex(WeakBackend())
  private let failures = Mutex<[ObjectIdentifier: String]>([:])

  package init(_ primary: PrimaryDatacenter, datacenter: String, state: @escaping @Sendable () -> StateSnapshot) {
    self.primary = primary
    self.datacenter = datacenter
    self.state = state
    token = Mutex(primary.replicationToken)
  }

  /// The secret for requests to the primary.
  package var replicationToken: Secret {
    get { token.withLock { $0 } }
    set { token.withLock { $0 = newValue } }
  }

  /// Whether local tokens are allowed. Without token replication, they could not be distinguished from tokens that the primary
  /// has deleted.
  package var allowsLocalTokens: Bool { primary.replicatesTokens && !replicationToken.isEmpty }

  /// Determines which ACL requests belong to the primary.
  package func view(in scope: Scope) -> ForwardingContext {
    ForwardingContext(allowsLocalTokens: allowsLocalTokens, state: state().in(scope))
  }

  /// Why replication keeps failing on this server, sorted; empty unless it leads.
  package var replicationFailures: [String] { failures.withLock { Set($0.values).sorted() } }

  /// - Parameter failure: nil if the rounds succeed, or have stopped.
  func report(_ failure: String?, of rounds: ReplicationRounds) {
    failures.withLock { $0[ObjectIdentifier(rounds)] = failure }
  }

  // MARK: Requests to the primary

  /// Sets the backend that reaches the primary, which is created after this object.
  package func connect(_ backend: any Backend & AnyObject) { self.backend.withLock { $0.value = backend } }

  @discardableResult
  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard let backend = backend.withLock({ $0.value }) else {
      completion(.failure(.noPathToDatacenter(primary.name)))
      return nil
    }
    var options = options
    options.datacenter = primary.name
    return backend.query(query, options, on: loop, completion)
  }

  /// The same for tasks.
  package func answer<Query: ReadQuery>(
    to query: Query, _ options: QueryOptions, on loop: any EventLoop
  ) async throws(ServerError) -> Answer<Query.Reply> {
    try await CancellableCall<Answer<Query.Reply>>().result { self.query(query, options, on: loop, $0) }
  }

  /// Writes in the primary, with the replication token.
  package func write<Request: WriteRequest>(
    _ request: Request, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    guard let backend = backend.withLock({ $0.value }) else {
      return completion(.failure(.noPathToDatacenter(primary.name)))
    }
    backend.write(
      request, in: .default, datacenter: primary.name, token: replicationToken.revealed, on: loop, completion)
  }
}
