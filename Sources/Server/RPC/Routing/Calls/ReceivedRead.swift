import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer

/// A query from another agent.
///
/// Unchecked: see `RoutedCall`.
final class ReceivedRead<Query: ReadQuery>: ReceivedCall, @unchecked Sendable {
  private let received: RPCQueryOptions
  private let options: QueryOptions
  private let replies: ReplyEncoder
  private let request: Query.Request

  /// - Parameter scope: `ScopedMethod.scope`.
  init(
    _ body: ByteBuffer, in scope: Scope?, _ backend: ClusterBackend, _ replies: ReplyEncoder, on loop: any EventLoop,
    _ completion: @escaping RPCMethods.Completion
  ) throws(MessagePackError) {
    var request = try Query.Request(decoding: body)
    var isChanged = backend.redirect(Query.self, &request, in: scope ?? .default)
    // Without a leader, a stale list of policy templates must still work.
    if Query.prefersLeader, request.options.allowStale, backend.server?.leaderAddress.isEmpty == false {
      request.options.allowStale = false
      request.options.requireConsistent = true
      isChanged = true
    }
    let argument = backend.forwarded(&request, body, isChanged: isChanged).keeping(scope)
    received = request.options
    options = received.queryOptions(in: scope ?? .default, datacenter: request.datacenter)
    self.replies = replies
    self.request = consume request
    super.init(RouteRequirements(Query.method, options), argument, backend, on: loop, completion)
  }

  /// A blocking query that has waited here waits only for the rest of its time.
  override var forwardedArgument: RPCArgument {
    guard let wait = requirements.remainingWait else { return argument }
    var request = request
    request.options.maxTime = wait
    return backend.argument(request).keeping(argument.scope)
  }

  override func execute(on server: ServerNode, attempt: Int) -> (any PendingQuery)? {
    do throws(ServerError) {
      return server.query(try Query(request: request), requirements.continuing(options), on: loop) { [self] result in
        let done: RPCMethods.LocalCompletion = { self.executed($0, attempt: attempt) }
        switch result {
        case .failure(let error): done(.failure(error))
        case .success(let answer):
          guard received.filter.isEmpty else { return filter(answer, done) }
          replies.encode(answer, of: Query.self, received, on: loop, done)
        }
      }
    } catch {
      executed(.failure(error), attempt: attempt)
      return nil
    }
  }

  /// Applies the caller's filter expression off the event loop.
  @inline(never)
  private func filter(_ answer: Answer<Query.Reply>, _ done: @escaping RPCMethods.LocalCompletion) {
    FilterThreads.run(for: [received.token, Query.method], backend.server?.settings.overload, on: loop, then: done) {
      [received] in
      Result { () throws(ServerError) in
        try ReplyEncoder.encode(answer.value, of: Query.self, RPCQueryMeta(answer), for: received)
      }
    }
  }
}
