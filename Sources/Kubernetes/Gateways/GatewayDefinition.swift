import Basics
import Model

/// A gateway whose pods the controller registers. Only the chart and the Gateway API define gateways, so a pod cannot
/// declare itself to be one.
package struct GatewayDefinition: Sendable, Equatable {
  static let accountPrefix = "consul-gateway-"
  static let adminPort = 20200
  /// The port of mesh gateways and terminating gateways.
  private static let port = 8443

  /// One of `ServiceKind`.
  let kind: String
  /// The gateway's name in the catalog, where all gateways are in the default namespace.
  let name: String
  /// The Kubernetes namespace of the gateway's pods and their service account.
  let namespace: String
  let account: String
  /// The `host:port` at which other networks reach a mesh gateway; "" selects the address of its Service.
  private var wanAddress = ""
  /// Whether the servers of other datacenters reach this datacenter's servers through this mesh gateway.
  package var exposesServers = false

  /// - Parameter object: the name after `accountPrefix`, if it is not `name`.
  package init(kind: String, name: String, object: String? = nil, namespace: String, wanAddress: String = "") {
    self.kind = kind
    self.name = name
    self.namespace = namespace
    self.wanAddress = wanAddress
    account = Self.accountPrefix + (object ?? name)
  }

  func instance(of pod: MeshPod, services: [KubernetesService], cluster: String) -> CatalogInstance {
    var service = NodeService()
    service.kind = kind
    service.service = name
    service.id = pod.name
    service.scope = pod.scope
    service.address = pod.address
    service.port = [ServiceKind.apiGateway, ServiceKind.ingressGateway].contains(kind) ? Self.adminPort : Self.port
    service.weights = Weights(passing: 1, warning: 1)
    service.meta = StringMap(exposesServers ? ["consul-wan-federation": "1"] : [:], adding: pod.meta(cluster: cluster))
    if kind == ServiceKind.meshGateway {
      service.taggedAddresses["lan"] = ServiceAddress(address: pod.address, port: Self.port)
      service.taggedAddresses["wan"] = wan(
        of: pod, services.first { $0.namespace == namespace && $0.name == "consul-mesh-gateway" })
    }
    return CatalogInstance(node: pod.node, service: service, readiness: pod.readiness)
  }

  /// The WAN address of a gateway's pod; nil while its load balancer has no address.
  private func wan(of pod: MeshPod, _ service: KubernetesService?) -> ServiceAddress? {
    if !wanAddress.isEmpty, let given = HostAndPort(wanAddress) {
      return ServiceAddress(address: given.host, port: given.portNumber(or: 443) ?? 443)
    }
    guard let service, let port = service.ports.first else { return nil }
    if service.type == "NodePort" { return ServiceAddress(address: pod.hostAddress, port: port.nodePort) }
    return service.addresses.first.map { ServiceAddress(address: $0, port: port.port) }
  }
}

extension KubernetesService {
  /// The addresses of the load balancer for a Service of that type, or else the cluster IP.
  var addresses: [String] { type == "LoadBalancer" ? ingress : [clusterIP].compactMap(\.self) }
}
