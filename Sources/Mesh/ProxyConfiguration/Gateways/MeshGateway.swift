import Model
import ProconsulBaseSubjects
import ProconsulFederation
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Forwards connections from other datacenters to local services, and from local proxies to other datacenters'
  /// gateways. TLS stays end to end: the gateway reads only the SNI.
  mutating func addMesh(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let everywhere = gateway.registration.hasTenancy ? scope.allNamespaces : .default
    let services = inputs.answer(CatalogServiceList(), of: everywhere) ?? []
    let resolvers = (inputs.answer(ConfigEntryList(.serviceResolver), of: everywhere)?.entries ?? []).compactMap {
      $0.as(ServiceResolver.self)
    }
    let byName = Dictionary(resolvers.map { ($0.service.folded, $0) }) { first, _ in first }
    let forwarded = services.map { ForwardedService(name: $0, resolver: byName[$0.folded].map(Boxed.init)) }
    for part in inputs.partsToAdd(forwarded, in: gateway) { clusters += part }
    // Other datacenters have only the default partition.
    let gateways = scope.isDefault ? inputs.answerIfKnown(FederationGateways(), of: .default) ?? [:] : [:]
    let ofPartitions = gateway.registration.hasTenancy ? addPartitions(of: gateway, from: &inputs) : []
    let ofPeers = addPeers(of: gateway, from: &inputs)
    let places = gateways.keys.filter { $0 != datacenter }.sorted(by: bytewiseLess)
    for place in places {
      var source = EndpointSource()
      source.datacenter = place
      source.gateways = .remote
      let name = gateway.scope.names.serverNameSuffix(datacenter: place)
      clusters.append(gateway.cluster(name, source, source.endpoints(from: &inputs) ?? []))
    }
    let exposesServers = scope.isDefault && gateway.registration.service.exposesServers
    let ofServers = exposesServers ? addServers(of: gateway, and: places, from: &inputs) : []
    listeners = gateway.listeners(.unspecified, label: "mesh_gateway_local") { address in
      let ofDatacenters = places.map { place in
        let name = gateway.scope.names.serverNameSuffix(datacenter: place)
        return ListenerChain(passing: "*.\(name)", to: name, label: "mesh_gateway_remote.\(address).\(place)")
      }
      return ofPeers + ofPartitions + ofDatacenters + ofServers
    }
  }

  /// Routes local proxies to the gateways of the partitions that export services to this partition.
  private mutating func addPartitions(of gateway: Gateway, from inputs: inout some ProxyInputs) -> [ListenerChain] {
    (inputs.answer(ExportingPartitions(), of: scope) ?? []).map { partition in
      var source = EndpointSource()
      source.scope = Scope(partition: partition)
      source.importer = scope.partition
      source.gateways = .remote
      let name = gateway.scope.names.serverNameSuffix(datacenter: datacenter, partition: partition)
      clusters.append(gateway.cluster(name, source, source.endpoints(from: &inputs) ?? []))
      return ListenerChain(passing: "*.\(name)", to: name, label: "mesh_gateway_remote.\(partition).\(datacenter)")
    }
  }
}

extension Gateway {
  /// The clusters of a service's named ports, named by their SNIs.
  fileprivate func portClusters(of service: ServiceName, _ all: InstanceOutline, from inputs: inout some ProxyInputs)
    -> [ProxyCluster]
  {
    var source = EndpointSource()
    source.serviceName = service
    return all.portNames.map { port in
      source.portName = port
      let name = scope.name(ofPort: port, of: service, in: scope.datacenter)
      return cluster(name, source, all.hasHostNames ? source.endpoints(from: &inputs) ?? [] : [])
    }
  }
}

/// A local service, to which a mesh gateway forwards connections if it is in the mesh.
private struct ForwardedService: PartRecipe {
  let name: ServiceName
  let resolver: Boxed<ServiceResolver>?

  func hash(into hasher: inout Hasher) { hasher.combine(name.name) }

  func make(in gateway: Gateway, from inputs: inout some ProxyInputs) -> [ProxyCluster] {
    guard let all = inputs.outline(of: HealthServiceNodes(service: name.name, connect: true), in: name.scope),
      !all.isEmpty
    else { return [] }
    return gateway.clusters(of: name, resolver?.value, all, isOutsideMesh: false, from: &inputs)
      + gateway.portClusters(of: name, all, from: &inputs)
  }
}
