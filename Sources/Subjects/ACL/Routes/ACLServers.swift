import Model
import NIOCore
import ProconsulKernel
import ProconsulRoutes

/// Questions about ACLs that servers answer from more than their state.
package protocol ACLServers: Sendable {
  /// How far a datacenter's access control has followed the primary, as its leader tells it.
  func replicationStatus(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<ACLReplicationStatus>
  /// What the token of a request may do in another datacenter.
  func authorize(
    _ questions: [ACLAuthorizationRequest], _ options: QueryOptions, on loop: any EventLoop
  ) -> EventLoopFuture<[ACLAuthorizationResponse]>
}

extension API {
  var aclServers: any ACLServers { components.required((any ACLServers).self) }
}
