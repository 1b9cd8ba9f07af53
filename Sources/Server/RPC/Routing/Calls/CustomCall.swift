import NIOCore
import ProconsulKernel
import ProconsulServer

/// A call whose attempts are closures, for requests with a transport or an implementation of their own.
///
/// Unchecked: see `RoutedCall`.
final class CustomCall<Value: Sendable>: RoutedCall, @unchecked Sendable {
  typealias Completion = @Sendable (Result<Value, RouteError>) -> Void
  /// Like `Remote`, it may report its result on any thread.
  typealias Local = @Sendable (@escaping @Sendable (Result<Value, ServerError>) -> Void) -> (any PendingQuery)?
  typealias Remote = @Sendable (String, @escaping @Sendable (Result<Value, RPCError>) -> Void) -> (any PendingQuery)?

  private let local: Local
  private let remote: Remote
  private var completion: Completion?

  init(
    _ requirements: RouteRequirements, _ backend: ClusterBackend, on loop: any EventLoop,
    _ completion: @escaping Completion, local: @escaping Local, remote: @escaping Remote
  ) {
    self.completion = completion
    self.local = local
    self.remote = remote
    super.init(requirements, backend, on: loop)
  }

  override func execute(on server: ServerNode, attempt: Int) -> (any PendingQuery)? {
    local { [self] in attemptEnded(attempt, with: $0.mapError { .local($0) }) }
  }

  override func send(to address: String, attempt: Int) -> (any PendingQuery)? {
    remote(address) { [self] in attemptEnded(attempt, with: $0.mapError { .remote($0) }) }
  }

  override func abandon(with error: RouteError?) {
    if let completion = completion.take(), let error { completion(.failure(error)) }
  }

  private func attemptEnded(_ attempt: Int, with result: Result<Value, RouteError>) {
    guard loop.inEventLoop else { return loop.execute { self.attemptEnded(attempt, with: result) } }
    if case .failure(let error) = result { return attemptFailed(attempt, with: error) }
    if finishes(with: attempt) { completion.take()?(result) }
  }
}
