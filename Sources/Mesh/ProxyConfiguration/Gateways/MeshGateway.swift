import Model
import ProconsulProxySpec
import ProconsulSubjects

extension ProxySnapshot {
  /// Takes connections from other datacenters to the services of this one, and from here to the gateways of others. What is said
  /// in them stays between both ends: the gateway reads the server name that callers ask for, and nothing else.
  mutating func addMesh(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let services = inputs.answer(CatalogServiceList()) ?? []
    let resolvers = (inputs.answer(ConfigEntryList(.serviceResolver))?.entries ?? []).compactMap {
      $0.as(ServiceResolver.self)
    }
    let byName = Dictionary(resolvers.map { ($0.name.folded, $0) }) { first, _ in first }
    for service in services {
      clusters += gateway.clusters(of: service.name, byName[service.name.folded], isOutsideMesh: false, from: &inputs)
    }
    let gateways = inputs.answer(FederationGateways(), in: "", isRequired: false) ?? [:]
    var chains: [ListenerChain] = []
    for place in gateways.keys.sorted(by: bytewiseLess) where place != datacenter {
      var source = EndpointSource()
      source.datacenter = place
      source.gateways = .remote
      let name = "\(place).internal.\(trustDomain)"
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
