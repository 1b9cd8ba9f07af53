import Model
import NIOCore
import NIOPosix
import ProconsulAuthorization
import ProconsulKernel
import ProconsulOperator
import ProconsulRPCFraming
import ProconsulServer

// Methods outside the replicated state, executed by any server of the datacenter or by the leader.

extension RPCMethodTable {
  mutating func registerGossip() {
    leader("Operator.AutopilotState") { (server, _: DCSpecificRequest) in AutopilotStateReply(server.autopilotState) }
    anyServer("Internal.KeyringOperation") { [backend] (request: KeyringRequest, call) in
      let permission: Permission = request.operation == KeyringOperation.list.name ? .keyringRead : .keyringWrite
      guard call.allows(permission, request.options.token) else { return }
      backend.execute(request, on: call.loop) { call.complete($0) }
    }
    anyServer("Internal.EventFire", isRead: false) { [backend] (request: EventFireRequest, call) in
      guard call.allows(.eventWrite(request.name), request.options.token) else { return }
      call.complete(
        Result { () throws(ServerError) in
          try backend.fire(request)
          return EventFireResponse()
        })
    }
    anyServer("Coordinate.ListDatacenters") { [backend] (_: AnyServerRequest, call) in
      backend.datacenterMaps(on: call.loop) { call.done(RPCList($0)) }
    }
  }

  mutating func registerVitals(_ examine: @escaping @Sendable (_ token: String) -> ServerStats) {
    anyServer(ServerStats.method) { [server] (request: DCSpecificRequest, call) in
      if server.isSetBack { return call.done(ServerStats(raftOf: server)) }
      guard call.allows(.operatorRead, request.options.token) else { return }
      NIOThreadPool.singleton.runIfActive(eventLoop: call.loop) { examine(request.options.token) }.whenComplete {
        call.complete($0.mapError { _ in .shuttingDown })
      }
    }
    anyServer(AgentProblem.rollCall) { [backend] (request: DCSpecificRequest, call) in
      guard call.allows(.operatorRead, request.options.token) else { return }
      Task {
        let problems = await backend.gossip.current?.rollCall() ?? []
        call.loop.execute { call.done(RPCList(problems)) }
      }
    }
  }

  /// A method that any server of the datacenter executes. Requests for other datacenters are forwarded.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  mutating func anyServer<Arguments: RPCReadRequest>(
    _ name: String, isRead: Bool = true, _ answer: @escaping @Sendable (Arguments, AnyServerCall) -> Void
  ) {
    register(name) { [backend, server] body, loop, completion in
      guard var request = Arguments.decode(body, orFail: completion) else { return nil }
      let requirements = RouteRequirements(anyServer: name, datacenter: request.datacenter, isRead: isRead)
      let forwarded = backend.forwarded(&request, body)
      return backend.route(requirements, forwarded, on: loop, completion) { [request] completion in
        server.whenResolved(request.options.token, on: loop) {
          answer(request, AnyServerCall(server: server, loop: loop, completion: completion))
        }
        return nil
      }
    }
  }
}

/// A call of such a method.
struct AnyServerCall: Sendable {
  let server: ServerNode
  let loop: any EventLoop
  let completion: RPCMethods.LocalCompletion

  func done(_ reply: some FieldValue) { completion(.success(.messagePack(reply))) }

  func complete(_ result: Result<some FieldValue, ServerError>) {
    completion(result.map { ByteBuffer.messagePack($0) })
  }

  /// Whether the token has the permission; if not, the call is completed with an error.
  func allows(_ permission: Permission, _ token: String) -> Bool {
    do throws(ServerError) {
      try server.require(permission, token: token)
      return true
    } catch {
      completion(.failure(error))
      return false
    }
  }
}

/// A request without arguments, apart from the options of every read.
struct AnyServerRequest: RPCReadRequest {
  var datacenter = ""
  var options = RPCQueryOptions()

  static let schema = Schema<AnyServerRequest>("struct{}") {
    $0.field("Datacenter", \.datacenter)
    $0.embed(\.options)
  }
}
