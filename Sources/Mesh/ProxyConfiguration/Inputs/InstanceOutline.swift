import Model
package import ProconsulBaseSubjects

/// What the clusters of a proxy depend on, of the instances of a service. It rarely changes when an instance does.
package struct InstanceOutline: Sendable, Equatable {
  let isEmpty: Bool
  /// Whether any instance has a host name rather than an IP address.
  let hasHostNames: Bool
  /// The names of the ports in the mesh, in lower case and sorted.
  let portNames: [String]
  /// Whether the registration of any proxy lets callers dial its own address.
  let hasDirectlyDialed: Bool

  package init(_ instances: [ServiceInstance]) {
    isEmpty = instances.isEmpty
    hasHostNames = instances.contains { IPAddress($0.address.address) == nil }
    portNames = Set(instances.flatMap(\.service.value.meshPorts).map(\.name.folded)).sorted()
    hasDirectlyDialed = instances.contains(where: \.isDialedDirectly)
  }
}

extension ServiceInstance {
  var isDialedDirectly: Bool { service.value.proxy.value.transparentProxy.dialedDirectly }
}
