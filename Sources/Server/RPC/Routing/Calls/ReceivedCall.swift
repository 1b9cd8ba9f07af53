import NIOCore
import ProconsulKernel
import ProconsulServer

/// A call from another agent. If this server has to forward it, the bytes of the request and the response are passed on
/// unchanged.
///
/// Unchecked: see `RoutedCall`.
class ReceivedCall: RoutedCall, @unchecked Sendable {
  final let argument: RPCArgument
  private var completion: RPCMethods.Completion?

  init(
    _ requirements: RouteRequirements, _ argument: RPCArgument, _ backend: ClusterBackend, on loop: any EventLoop,
    _ completion: @escaping RPCMethods.Completion
  ) {
    self.argument = argument
    self.completion = completion
    super.init(requirements, backend, on: loop)
  }

  /// The argument for the next attempt on another server.
  var forwardedArgument: RPCArgument { argument }

  final override var isOwn: Bool { false }

  override func send(to address: String, attempt: Int) -> (any PendingQuery)? {
    backend.client.call(requirements.method, forwardedArgument, to: address, timeout: timeout, on: loop) {
      [self] result in
      switch result {
      case .success(let body): respond(with: body, attempt: attempt)
      case .failure(let error): attemptFailed(attempt, with: .remote(error))
      }
    }
  }

  override func abandon(with error: RouteError?) {
    if let completion = completion.take(), let error { completion(.failure(error.failure)) }
  }

  /// Ends an attempt on this server. It may be called on any thread.
  final func executed(_ result: Result<ByteBuffer, ServerError>, attempt: Int) {
    guard loop.inEventLoop else { return loop.execute { self.executed(result, attempt: attempt) } }
    switch result {
    case .success(let body): respond(with: body, attempt: attempt)
    case .failure(let error): attemptFailed(attempt, with: .local(error))
    }
  }

  private func respond(with body: ByteBuffer, attempt: Int) {
    guard finishes(with: attempt), let completion else { return }
    self.completion = nil
    completion(.success(body))
  }
}

/// A received call that is not a query.
///
/// Unchecked: see `RoutedCall`.
final class ReceivedOperation: ReceivedCall, @unchecked Sendable {
  typealias Local = @Sendable (@escaping RPCMethods.LocalCompletion) -> (any PendingQuery)?

  private let local: Local

  init(
    _ requirements: RouteRequirements, _ argument: RPCArgument, _ backend: ClusterBackend, on loop: any EventLoop,
    _ completion: @escaping RPCMethods.Completion, local: @escaping Local
  ) {
    self.local = local
    super.init(requirements, argument, backend, on: loop, completion)
  }

  override func execute(on server: ServerNode, attempt: Int) -> (any PendingQuery)? {
    local { self.executed($0, attempt: attempt) }
  }
}
