import Model
package import NIOCore
package import ProconsulACL
package import ProconsulBaseSubjects
import ProconsulHTTPAPI
package import ProconsulKernel
package import ProconsulOperator
import ProconsulRPC

/// API requests about the servers themselves. Client agents, and requests for other datacenters, call a server there.
extension Agent {
  package func raftServers(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<[RaftPeer]> {
    future(on: loop) { (done: @escaping Completion<RaftConfigurationResponse>) in
      cluster.backend.raftConfiguration(options, on: loop, done)
    }.map { (configuration: RaftConfigurationResponse) -> [RaftPeer] in
      var peers = configuration.servers
      // Proconsul speaks no other version, whatever the answering server knows about a peer.
      for index in peers.indices { peers[index].protocolVersion = "3" }
      return peers
    }
  }

  package func autopilotState(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<AutopilotState> {
    future(on: loop) { cluster.backend.autopilotState(options, on: loop, $0) }
  }

  package func replicationStatus(
    _ options: QueryOptions, on loop: any EventLoop
  ) -> EventLoopFuture<ACLReplicationStatus> {
    future(on: loop) { cluster.backend.replicationStatus(options, on: loop, $0) }
  }

  package func authorize(
    _ questions: [ACLAuthorizationRequest], _ options: QueryOptions, on loop: any EventLoop
  ) -> EventLoopFuture<[ACLAuthorizationResponse]> {
    future(on: loop) { cluster.backend.authorize(questions, options, on: loop, $0) }
  }

  package func datacenters(on loop: any EventLoop) -> EventLoopFuture<[String]> {
    future(on: loop) { cluster.backend.datacenters(on: loop, $0) }
  }

  package func datacenterMaps(on loop: any EventLoop) -> EventLoopFuture<[DatacenterMap]> {
    future(on: loop) { cluster.backend.datacenterMaps(on: loop, $0) }
  }

  package func leaderAddress(in datacenter: String, on loop: any EventLoop) -> EventLoopFuture<String> {
    future(on: loop) { cluster.backend.leaderAddress(in: datacenter, on: loop, $0) }
  }

  package func peerAddresses(in datacenter: String, on loop: any EventLoop) -> EventLoopFuture<[String]> {
    future(on: loop) { cluster.backend.peerAddresses(in: datacenter, on: loop, $0) }
  }

  package func keyring(_ request: KeyringRequest, on loop: any EventLoop) -> EventLoopFuture<[KeyringResponse]> {
    future(on: loop) { cluster.backend.keyring(request, on: loop, $0) }
  }

  package func fireEvent(
    _ name: String, payload: [UInt8], datacenter: String, token: String, on loop: any EventLoop
  ) -> EventLoopFuture<Void> {
    future(on: loop) {
      cluster.backend.fireEvent(name, payload: payload, datacenter: datacenter, token: token, on: loop, $0)
    }
  }

  private typealias Completion<Value> = @Sendable (Result<Value, ServerError>) -> Void

  private func future<Value: Sendable>(
    on loop: any EventLoop, _ start: (@escaping Completion<Value>) -> Void
  ) -> EventLoopFuture<Value> {
    let promise = loop.makePromise(of: Value.self)
    start { promise.completeWith($0.mapError { $0 as any Error }) }
    return promise.futureResult
  }

  package func removePeer(_ request: RaftRemovePeerRequest, on loop: any EventLoop) -> EventLoopFuture<Void> {
    future(on: loop) { cluster.backend.removePeer(request, on: loop, $0) }
  }

  package func transferLeadership(to id: String, token: String, on loop: any EventLoop) -> EventLoopFuture<Void> {
    future(on: loop) { cluster.operators.transferLeadership(to: id, token: token, on: loop, $0) }
  }
}
