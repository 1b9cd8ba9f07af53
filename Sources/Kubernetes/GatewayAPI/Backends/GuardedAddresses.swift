import Basics
import Model

/// The addresses that a gateway must not call without mutual TLS. A hand-written EndpointSlice can name any address,
/// and could otherwise bypass intentions and ReferenceGrants. It does no I/O.
struct GuardedAddresses {
  enum Verdict {
    case allowed(ServiceAddress, isPod: Bool)
    /// The address must not be called. The reason is phrased to follow the word "which".
    case refused(String)
    /// The endpoint was seen before its pod, or has outlived it.
    case unknownPod
  }

  private var pods: [IPAddress: [PodAddresses]] = [:]
  private let serviceAddresses: Set<IPAddress>
  private let nodePorts: Set<Int>
  private let meshPorts: Set<ServiceAddress>

  init(_ inputs: GatewayInputs) {
    for pod in inputs.allPods { for address in pod.addresses { pods[address, default: []].append(pod) } }
    serviceAddresses = Set(
      inputs.services.flatMap { $0.clusterIPs + $0.externalIPs + $0.ingress }.compactMap { IPAddress($0) })
    nodePorts = Set(inputs.services.flatMap(\.ports).map(\.nodePort))
    meshPorts = inputs.meshPorts.union(inputs.allPods.filter(\.isInMesh).flatMap(\.hostPorts))
  }

  /// - Parameter namespace: the namespace of the endpoint's Service.
  func verdict(on endpoint: ServiceEndpoints.Endpoint, port: Int, in namespace: String) -> Verdict {
    guard let address = IPAddress(endpoint.address), address.isReachableFromPods else {
      return .refused("is not a routable IP address")
    }
    let target = ServiceAddress(address: address.description, port: port)
    let owners = (pods[address] ?? []).filter { !$0.usesHostNetwork }
    if owners.contains(where: \.isInMesh) { return .refused("is a pod of the mesh; use a Service that selects it") }
    if owners.contains(where: { $0.namespace != namespace }) { return .refused("is a pod of another namespace") }
    if !owners.isEmpty { return .allowed(target, isPod: true) }
    if endpoint.isPod, pods[address] == nil { return .unknownPod }
    if meshPorts.contains(target) { return .refused("has a service of the mesh at port \(port)") }
    if serviceAddresses.contains(address) || nodePorts.contains(port) {
      return .refused("belongs to another Service; name that Service in the route")
    }
    return .allowed(target, isPod: false)
  }

  /// The addresses of the services that have a sidecar, for a node from `/v1/internal/ui/nodes`.
  static func meshPorts(on node: Dynamic) -> [ServiceAddress] {
    let instances = node.items("Services")
    let byName = Dictionary(grouping: instances) { $0.text("Service").lowercased() }
    let sidecars = instances.filter { $0.text("Kind") == ServiceKind.connectProxy }
    let destinations = Set(sidecars.map { $0.member("Proxy").text("DestinationServiceName").lowercased() })
    return (sidecars + destinations.flatMap { byName[$0] ?? [] }).flatMap { instance in
      let ports =
        ([instance] + instance.items("Ports")).map { $0.integer("Port") }
        + [instance.member("Proxy").integer("LocalServicePort")]
      let tagged = (instance["TaggedAddresses"]?.object?.members ?? []).map { $0.value.text("Address") }
      // A pod does not listen on the address of its node.
      let isPod = instance.texts("Meta")[MetaKey.podName.rawValue] != nil
      let ofNode = isPod ? [] : [node.text("Address")] + node.texts("TaggedAddresses").values
      return ServiceAddress.all([instance.text("Address")] + tagged + ofNode, ports: ports.compactMap(\.self))
    }
  }
}

/// The addresses of a pod anywhere in the cluster.
struct PodAddresses: Sendable, Equatable {
  let namespace: String
  let addresses: [IPAddress]
  let hostPorts: [ServiceAddress]
  let usesHostNetwork: Bool
  /// Whether the pod has a sidecar or is a gateway, in any installation, including consul-k8s.
  let isInMesh: Bool

  /// Returns nil for a pod that has ended, because another pod may now have its address.
  init?(_ pod: KubernetesObject) {
    if pod.hasEnded { return nil }
    func listed(_ key: String) -> [String] {
      [pod.status.text(key)] + pod.status.items(key + "s").map { $0.text("ip") }
    }
    namespace = pod.namespace
    addresses = listed("podIP").compactMap { IPAddress($0) }
    let ports = pod.spec.items("containers").flatMap { $0.items("ports") }.compactMap { $0.integer("hostPort") }
    hostPorts = ServiceAddress.all(listed("hostIP"), ports: ports)
    usesHostNetwork = pod.spec["hostNetwork"] == true
    isInMesh =
      pod.labels[Placement().podLabel.key] != nil
      || pod.annotations[Annotations.prefix + "connect-inject-status"] != nil
  }
}

extension ServiceAddress {
  /// All combinations of the IP addresses, in canonical form, and the ports.
  fileprivate static func all(_ addresses: [String], ports: [Int]) -> [ServiceAddress] {
    addresses.compactMap { IPAddress($0)?.description }.flatMap { address in
      ports.map { ServiceAddress(address: address, port: $0) }
    }
  }
}
