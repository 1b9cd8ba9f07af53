import Model
package import NIOCore
package import ProconsulKernel
import ProconsulRoutes

/// ACL queries that need more than the state store.
package protocol ACLServers: Sendable {
  /// A datacenter's ACL replication status, from its leader.
  func replicationStatus(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<ACLReplicationStatus>
  /// What the token of a request may do in another datacenter.
  func authorize(
    _ questions: [ACLAuthorizationRequest], _ options: QueryOptions, on loop: any EventLoop
  ) -> EventLoopFuture<[ACLAuthorizationResponse]>
}

extension API {
  var aclServers: any ACLServers { components.required((any ACLServers).self) }
}
