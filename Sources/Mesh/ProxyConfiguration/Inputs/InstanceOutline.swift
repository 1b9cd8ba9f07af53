import Model
import ProconsulSubjects

/// What the clusters of a gateway depend on, of the instances of a service. It rarely changes when an instance does.
package struct InstanceOutline: Sendable, Equatable {
  let isEmpty: Bool
  /// Whether any instance has a host name rather than an IP address.
  let hasHostNames: Bool
  /// The names of the ports in the mesh, in lower case and sorted.
  let portNames: [String]

  package init(_ instances: [ServiceInstance]) {
    isEmpty = instances.isEmpty
    hasHostNames = instances.contains { IPAddress($0.address.address) == nil }
    portNames = Set(instances.flatMap(\.service.value.meshPorts).map(\.name.folded)).sorted()
  }
}
