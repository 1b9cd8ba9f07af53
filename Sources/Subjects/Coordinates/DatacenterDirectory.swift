import NIOCore
import ProconsulRoutes

/// What the servers know of datacenters from gossip.
package protocol DatacenterDirectory: Sendable {
  /// The servers' coordinates between datacenters.
  func datacenterMaps(on loop: any EventLoop) -> EventLoopFuture<[DatacenterMap]>
  /// All known datacenters, nearest first.
  func datacenters(on loop: any EventLoop) -> EventLoopFuture<[String]>
}

extension API {
  var datacenterDirectory: any DatacenterDirectory { components.required((any DatacenterDirectory).self) }
}
