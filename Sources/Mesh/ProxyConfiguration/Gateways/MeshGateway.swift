import Model
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulSubjects

extension ProxySnapshot {
  /// Forwards connections from other datacenters to local services, and from local proxies to other datacenters'
  /// gateways. TLS stays end to end: the gateway reads only the SNI.
  mutating func addMesh(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let services = inputs.answer(CatalogServiceList()) ?? []
    let resolvers = (inputs.answer(ConfigEntryList(.serviceResolver))?.entries ?? []).compactMap {
      $0.as(ServiceResolver.self)
    }
    let byName = Dictionary(resolvers.map { ($0.name.folded, $0) }) { first, _ in first }
    for service in services {
      clusters += gateway.clusters(of: service.name, byName[service.name.folded], isOutsideMesh: false, from: &inputs)
      clusters += gateway.portClusters(of: service.name, from: &inputs)
    }
    let gateways = inputs.answer(FederationGateways(), in: "", isRequired: false) ?? [:]
    var chains: [ListenerChain] = []
    for place in gateways.keys.sorted(by: bytewiseLess) where place != datacenter {
      var source = EndpointSource()
      source.datacenter = place
      source.gateways = .remote
      let name = gateway.scope.names.serverNameSuffix(datacenter: place)
      clusters.append(gateway.cluster(name, source, source.endpoints(from: &inputs) ?? []))
      var chain = ListenerChain()
      chain.match.serverNames = ["*.\(name)"]
      chain.label = "mesh_gateway_remote.\(place)"
      chain.cluster = name
      chains.append(chain)
    }
    listeners = gateway.listeners(.unspecified, label: "mesh_gateway_local", chains)
  }
}

extension Gateway {
  /// The clusters of a service's named ports, named by their SNIs.
  fileprivate func portClusters(of service: String, from inputs: inout some ProxyInputs) -> [ProxyCluster] {
    var source = EndpointSource()
    source.service = service
    let ports = (source.instances(from: &inputs) ?? []).flatMap(\.service.value.meshPorts)
    return Set(ports.map(\.name.folded)).sorted().map { port in
      source.portName = port
      let name = scope.name(ofPort: port, of: service, in: scope.datacenter)
      return cluster(name, source, source.endpoints(from: &inputs) ?? [])
    }
  }
}
