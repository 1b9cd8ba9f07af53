import Basics
import Model

/// The addresses that a gateway must not call without mutual TLS. An EndpointSlice that is written by hand can name any address,
/// and so lead past intentions and ReferenceGrants. Pure.
struct GuardedAddresses {
  enum Verdict {
    case allowed(ServiceAddress, isPod: Bool)
    /// Completes "which …".
    case refused(String)
    /// The endpoint has arrived before its pod, or has outlasted it.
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

  /// - Parameter namespace: of the endpoint's Service.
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

  /// Where the services listen that have a sidecar on a node as `/v1/internal/ui/nodes` lists it.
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
      // The node of a pod is not where that pod listens.
      let isPod = instance.texts("Meta")[MetaKey.podName.rawValue] != nil
      let ofNode = isPod ? [] : [node.text("Address")] + node.texts("TaggedAddresses").values
      return ServiceAddress.all([instance.text("Address")] + tagged + ofNode, ports: ports.compactMap(\.self))
    }
  }
}

/// Where any pod of the cluster can be reached.
struct PodAddresses: Sendable, Equatable {
  let namespace: String
  let addresses: [IPAddress]
  let hostPorts: [ServiceAddress]
  let usesHostNetwork: Bool
  /// Whether it has a sidecar or is a gateway, of any installation or of consul-k8s.
  let isInMesh: Bool

  /// Nil for a pod that has ended, since another may have its address by now.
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
  /// Each IP address in its canonical form, with each port.
  fileprivate static func all(_ addresses: [String], ports: [Int]) -> [ServiceAddress] {
    addresses.compactMap { IPAddress($0)?.description }.flatMap { address in
      ports.map { ServiceAddress(address: address, port: $0) }
    }
  }
}
