package import NIOCore
import ProconsulKernel
package import ProconsulRoutes

/// The datacenters known from WAN gossip.
package protocol DatacenterDirectory: Sendable {
  /// The WAN coordinates of the servers.
  func datacenterMaps(on loop: any EventLoop) -> EventLoopFuture<[DatacenterMap]>
  /// All known datacenters, nearest first.
  func datacenters(on loop: any EventLoop) -> EventLoopFuture<[String]>
}

extension API {
  package var datacenterDirectory: any DatacenterDirectory { components.required((any DatacenterDirectory).self) }
}
