import Model
import NIOCore
import NIOHPACK
package import ProconsulGRPC
package import ProconsulKernel
import ProconsulServer
import Synchronization

/// Routes the queries and writes that travel over gRPC. They stay within the datacenter.
extension ClusterBackend {
  /// How long a blocking query pretends to wait at servers that do not know it. It then notices their upgrade.
  private static let unsupportedWait = TimeAmount.seconds(60)

  /// A refusal is a value here, so that it reaches the caller with its own text and status.
  private typealias Outcome<Value> = Result<Value, ServerError>

  /// - Parameter completion: receives an `Answer` to the query.
  func routed<Query: GRPCQuery>(
    overGRPC query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<any Sendable, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard isOwn(options.datacenter) else {
      completion(.failure(.invalid("\(Query.method) cannot be sent to another datacenter")))
      return nil
    }
    let requirements = RouteRequirements(Query.method, options)
    return route(
      requirements, on: loop,
      { completion($0.mapError(\.serverError).flatMap { (outcome: Outcome<any Sendable>) in outcome }) },
      local: { [server] done in
        server?.query(query, requirements.continuing(options), on: loop) { done($0.map { .success($0) }) }
      },
      remote: { [self] address, done in
        let options = requirements.continuing(options)
        let call = UnaryCall(on: loop)
        call.start(
          Query.path, query.protobuf(), HPACKHeaders(options), to: address, streams,
          timeout: requirements.blockingTime.map { $0 + holdTimeout } ?? client.callTimeout
        ) { result in
          // A caller that has seen data was talking to a server that knows the method.
          if case .failure(let status) = result, status.code == .unimplemented, options.minIndex <= 1,
            let reply = Query.replyOfOlderServers
          {
            let wait = options.minIndex == 0 ? .zero : min(BlockingTime.timeout(options.maxTime), Self.unsupportedWait)
            return call.after(wait) { done(.success(.success(Answer(value: reply, index: 1)))) }
          }
          done(Self.outcome(result, of: Query.method) { Answer(try Query.Reply(protobuf: $0.message), $0.metadata) })
        }
        return call
      })
  }

  /// - Parameter completion: receives the write's reply.
  func routed<Request: GRPCWrite>(
    overGRPC request: Request, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<any Sendable, ServerError>) -> Void
  ) {
    var options = QueryOptions(in: scope)
    options.token = token
    _ = route(
      RouteRequirements(write: Request.method, datacenter: ""), on: loop,
      { completion($0.mapError(\.serverError).flatMap { (outcome: Outcome<any Sendable>) in outcome }) },
      local: { [server] done in
        server?.write(request, in: scope, datacenter: "", token: token, on: loop) { done($0.map { .success($0) }) }
        return nil
      },
      remote: { [self, options] address, done in
        let call = UnaryCall(on: loop)
        call.start(
          Request.path, request.protobuf(), HPACKHeaders(options), to: address, streams, timeout: client.callTimeout
        ) { result in done(Self.outcome(result, of: Request.method) { try Request.Reply(protobuf: $0.message) }) }
        return call
      })
  }

  private static func outcome(
    _ result: Result<UnaryCall.Response, GRPCStatus>, of method: String,
    _ decode: (UnaryCall.Response) throws -> any Sendable
  ) -> Result<Outcome<any Sendable>, RPCError> {
    switch result {
    case .success(let response):
      return Result { .success(try decode(response)) }.mapError { .malformed("\($0)") }
    case .failure(let status) where status.code == .unimplemented:
      return .success(
        .failure(.featureUnavailable("the servers do not support \(method); upgrade them (\(status.message))")))
    case .failure(let status) where status.isFromServer:
      let error = RemoteError(status.message, prefix: "")
      return switch (error.meaning, status.code) {
      case (.rejected, .permissionDenied): .success(.failure(.peerRefused(status.message)))
      case (.rejected, .unavailable), (.interrupted, .unavailable): .success(.failure(.peerUnreachable(status.message)))
      case (.rejected, _), (.interrupted, _): .success(.failure(error.meaning))
      default: .failure(.remote(error))
      }
    case .failure(let status):
      return .failure(
        status.code == .deadlineExceeded
          ? .timeout : status.wasSent ? .broken(status.failure) : .connecting(status.failure))
    }
  }
}

extension GRPCStatus {
  package init(_ error: ServerError) {
    let code: Code =
      switch error {
      case .peerUnreachable: .unavailable
      case .rateLimited, .overloaded, .throttled: .resourceExhausted
      default: error.isRefusal ? .permissionDenied : .unknown
      }
    self.init(code, error.description)
  }
}
