import Model
package import ProconsulBaseSubjects
import ProconsulMeshRules

/// What the clusters of a proxy depend on, of the instances of a service. It rarely changes when an instance does.
package struct InstanceOutline: Sendable, Equatable {
  let isEmpty: Bool
  /// Whether any instance has a host name rather than an IP address.
  let hasHostNames: Bool
  /// The names of the ports in the mesh, in lower case and sorted.
  let portNames: [String]
  /// Whether the registration of any proxy lets callers dial its own address.
  let hasDirectlyDialed: Bool

  /// Where callers outside of the mesh would reach the instances, such as the cluster IP of a Kubernetes Service.
  let clusterAddresses: Set<ClusterAddress>
  /// Sorted.
  let podAddresses: [PodAddress]
  /// The Kubernetes Services among `podAddresses` that lead to only some of the instances.
  let partialServices: Set<String>

  /// A tagged address: either `virtual`, for which every port leads to the default port, or `virtual-port-NAME`.
  struct ClusterAddress: Sendable, Hashable {
    /// The port name in lower case; "" for the default port.
    let portName: String
    let address: String
    /// The port to match; 0 matches all ports.
    let port: Int

    init?(tag: String, _ tagged: ServiceAddress) {
      let start = "virtual-port-"
      guard tag == "virtual" || (tag.hasPrefix(start) && tagged.port > 0), IPAddress(tagged.address)?.isIPv4 == true
      else { return nil }
      portName = String(tag.dropFirst(start.count)).folded
      address = tagged.address
      port = portName.isEmpty ? 0 : tagged.port
    }
  }

  package init(_ instances: [ServiceInstance]) {
    clusterAddresses = Set(
      instances.lazy.flatMap(\.service.value.taggedAddresses).compactMap { ClusterAddress(tag: $0.key, $0.value) })
    let serving = instances.map(\.service.value).filter { $0.isPodSidecar && !$0.isCallerOnly }
    let pods = Set(serving.lazy.flatMap(\.taggedAddresses).compactMap { PodAddress(tag: $0.key, $0.value) })
    podAddresses = pods.sorted { ($0.address, $0.tag) < ($1.address, $1.tag) }
    partialServices = Set(pods.map(\.service)).filter { service in
      !service.isEmpty && !serving.allSatisfy { PodAddress.service(service, leadsTo: $0) }
    }
    isEmpty = instances.isEmpty
    hasHostNames = instances.contains { IPAddress($0.address.address) == nil }
    portNames = Set(instances.flatMap(\.service.value.meshPorts).map(\.name.folded)).sorted()
    hasDirectlyDialed = instances.contains(where: \.isDialedDirectly)
  }
}

extension ServiceInstance {
  var isDialedDirectly: Bool { service.value.proxy.value.transparentProxy.dialedDirectly }
}
