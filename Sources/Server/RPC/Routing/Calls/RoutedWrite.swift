import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer

/// A write that originates on this agent.
///
/// Unchecked: see `RoutedCall`.
final class RoutedWrite<Request: WriteRequest>: RoutedCall, @unchecked Sendable {
  typealias Completion = @Sendable (Result<Request.Reply, ServerError>) -> Void

  private let scope: Scope
  private let token: String
  /// No caller keeps a reference to a write, so its completion cannot form a reference cycle.
  private let completion: Completion
  private let request: Request

  init(
    _ request: Request, in scope: Scope, datacenter: String, token: String, _ backend: ClusterBackend,
    on loop: any EventLoop, _ completion: @escaping Completion
  ) {
    self.request = request
    self.scope = scope
    self.token = token
    self.completion = completion
    super.init(RouteRequirements(write: Request.method, datacenter: datacenter), backend, on: loop)
  }

  override func execute(on server: ServerNode, attempt: Int) -> (any PendingQuery)? {
    server.write(request, in: scope, datacenter: "", token: token, on: loop) { [self] result in
      if case .failure(let error) = result { return attemptFailed(attempt, with: .local(error)) }
      if finishes(with: attempt) { completion(result) }
    }
    return nil
  }

  override func send(to address: String, attempt: Int) -> (any PendingQuery)? {
    var arguments = request.request
    arguments.datacenter = requirements.datacenter
    arguments.token = backend.isOwn(requirements.datacenter) ? token : backend.tokenForOtherDatacenter(token)
    let argument = RPCArgument(consume arguments, in: backend.datacenter).in(scope)
    return backend.client.call(requirements.method, argument, to: address, on: loop) { [self] result in
      switch result {
      case .success(let body): decode(body, attempt: attempt)
      case .failure(let error): attemptFailed(attempt, with: .remote(error))
      }
    }
  }

  override func abandon(with error: RouteError?) {
    if let error { completion(.failure(error.serverError)) }
  }

  private func decode(_ body: ByteBuffer, attempt: Int) {
    do throws(MessagePackError) {
      let response = try Request.Response(decoding: body)
      if finishes(with: attempt) { completion(.success(request.reply(response))) }
    } catch {
      attemptFailed(attempt, with: .remote(.malformed("\(error)")))
    }
  }
}
