package import Logging
import Model
package import NIOCore
import ProconsulACL
package import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulCA
package import ProconsulHTTPServer
package import ProconsulKernel
package import ProconsulRoutes
import ProconsulSubjects

extension HTTPServer {
  /// Serves what a datacenter stores, without the routes that need an agent, such as its checks and its members.
  package convenience init(
    storedIn backend: any Backend, resolver: any AuthorizerResolver, nodeName: String, settings: HTTPSettings,
    group: any EventLoopGroup, logger: Logger
  ) {
    let datacenter = LoneDatacenter(backend: backend)
    var components = Components()
    components[(any ACLServers).self] = datacenter
    components[(any DatacenterDirectory).self] = datacenter
    components[(any RaftDirectory).self] = datacenter
    components[LeafCertificates.self] = LeafCertificates(backend: backend, on: group.next(), logger: logger)
    let api = API(
      endpoints: Subjects.endpoints + Endpoints.status, backend: backend, resolver: resolver, nodeName: nodeName,
      components: components, settings: settings, logger: logger, cache: AgentCache(backend: backend), audit: nil,
      overload: nil)
    self.init(Gate(api: api, router: api.router), group: group) { _, _ in }
  }
}

/// A datacenter that is federated with no other.
private struct LoneDatacenter: ACLServers, DatacenterDirectory, RaftDirectory {
  let backend: any Backend

  func replicationStatus(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<ACLReplicationStatus> {
    answer(ACLReplicationStatus(), in: options.datacenter, on: loop)
  }

  func authorize(
    _ questions: [ACLAuthorizationRequest], _ options: QueryOptions, on loop: any EventLoop
  ) -> EventLoopFuture<[ACLAuthorizationResponse]> {
    loop.makeFailedFuture(ServerError.noPathToDatacenter(options.datacenter))
  }

  func datacenterMaps(on loop: any EventLoop) -> EventLoopFuture<[DatacenterMap]> { answer([], on: loop) }
  func datacenters(on loop: any EventLoop) -> EventLoopFuture<[String]> { answer(backend.datacenters, on: loop) }

  func leaderAddress(in datacenter: String, on loop: any EventLoop) -> EventLoopFuture<String> {
    answer(backend.leaderAddress, in: datacenter, on: loop)
  }

  func peerAddresses(in datacenter: String, on loop: any EventLoop) -> EventLoopFuture<[String]> {
    answer(backend.peerAddresses, in: datacenter, on: loop)
  }

  private func answer<Value: Sendable>(
    _ value: Value, in datacenter: String = "", on loop: any EventLoop
  ) -> EventLoopFuture<Value> {
    if datacenter.isEmpty || datacenter == backend.datacenter { return loop.makeSucceededFuture(value) }
    return loop.makeFailedFuture(ServerError.noPathToDatacenter(datacenter))
  }
}
