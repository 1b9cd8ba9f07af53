import Model
package import NIOCore
package import ProconsulACL
package import ProconsulKernel
package import ProconsulOperator
import ProconsulRPCFraming
import ProconsulServer

/// Operator requests, which the leader answers.
extension ClusterBackend {
  /// The Raft configuration.
  package func raftConfiguration(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<RaftConfigurationResponse, ServerError>) -> Void
  ) {
    call("Operator.RaftGetConfiguration", options, on: loop, local: { $0.raftConfigurationResponse }, completion)
  }

  /// The health of the servers, as determined by the leader.
  package func autopilotState(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<AutopilotState, ServerError>) -> Void
  ) {
    call("Operator.ServerHealth", options, on: loop, local: { $0.autopilotHealth }) { result in
      completion(result.map { AutopilotState($0) })
    }
  }

  /// The state of ACL replication in a datacenter.
  package func replicationStatus(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<ACLReplicationStatus, ServerError>) -> Void
  ) {
    call("ACL.ReplicationStatus", options, on: loop, local: { $0.replicationStatus }, completion)
  }

  /// Checks the permissions of a token in a datacenter.
  package func authorize(
    _ questions: [ACLAuthorizationRequest], _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<[ACLAuthorizationResponse], ServerError>) -> Void
  ) {
    var request = RemoteACLAuthorizationRequest()
    request.requests = questions
    request.datacenter = options.datacenter
    request.options = RPCQueryOptions(options)
    if let server, isOwn(options.datacenter) {
      return server.whenResolved(options.token, on: loop) { [request] in
        completion(
          Result { () throws(ServerError) in try request.decisions(server.requestAccess(options.token, in: .default)) })
      }
    }
    request.options.token = tokenForOtherDatacenter(options.token)
    call(RouteRequirements(anyServer: "ACL.Authorize", datacenter: options.datacenter), argument(request), on: loop) {
      (result: Result<RPCList<ACLAuthorizationResponse>, ServerError>) in
      completion(result.map(\.elements))
    }
  }

  /// Removes a server, given by id or address, from the Raft configuration. Executed by the leader.
  package func removePeer(
    _ request: RaftRemovePeerRequest, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    let method = request.id.isEmpty ? "Operator.RaftRemovePeerByAddress" : "Operator.RaftRemovePeerByID"
    _ = route(
      RouteRequirements(write: method, datacenter: request.datacenter), on: loop,
      { (result: Result<Void, RouteError>) in completion(result.mapError(\.serverError)) },
      local: { [server] done in
        guard let server else {
          done(.failure(.noServers))
          return nil
        }
        server.removePeer(id: request.id, address: request.address) { result in loop.execute { done(result) } }
        return nil
      },
      remote: { [self] address, done in
        client.call(method, argument(request), to: address, on: loop) { done($0.map { _ in }) }
      })
  }

  private func call<Reply: Record>(
    _ method: String, _ options: QueryOptions, on loop: any EventLoop, local: @escaping @Sendable (ServerNode) -> Reply,
    _ completion: @escaping @Sendable (Result<Reply, ServerError>) -> Void
  ) {
    _ = route(
      RouteRequirements(aboutServers: method, options), on: loop,
      { (result: Result<Reply, RouteError>) in completion(result.mapError(\.serverError)) },
      local: { [server] done in
        done(server.map { .success(local($0)) } ?? .failure(.noServers))
        return nil
      },
      remote: { [self] address, done in
        var request = DCSpecificRequest()
        request.datacenter = options.datacenter
        request.options = RPCQueryOptions(options)
        return client.call(method, argument(request), to: address, on: loop) { done($0.decoded(as: Reply.self)) }
      })
  }
}
