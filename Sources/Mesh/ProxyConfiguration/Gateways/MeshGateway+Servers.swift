import Model
import ProconsulBaseSubjects
import ProconsulProxySpec

/// What a mesh gateway does for WAN federation: it passes on the connections between the servers of datacenters.
extension ProxySnapshot {
  /// - Parameter places: the other datacenters.
  /// - Returns: the filter chains for connections to single servers. The last chain of the listener finds the clusters of whole
  ///   datacenters by SNI.
  mutating func addServers(
    of gateway: Gateway, and places: [String], from inputs: inout some ProxyInputs
  ) -> [ListenerChain] {
    let domain = gateway.registration.domain.split(separator: ".").joined(separator: ".")
    var chains = places.map { place in
      let name = "server.\(place).\(domain)"
      var source = EndpointSource()
      source.datacenter = place
      source.gateways = .exposingServers
      clusters.append(gateway.cluster(name, source, source.endpoints(from: &inputs) ?? []))
      return ListenerChain(passing: "*.\(name)", to: name, label: "mesh_gateway_remote.default.\(place)")
    }
    let own = "server.\(datacenter).\(domain)"
    let servers = (inputs.answer(HealthServiceNodes(service: "consul"), of: .default) ?? []).filter {
      $0.service.value.id == "consul"
    }
    var all: [ProxyEndpoint] = []
    for server in servers {
      let name = "\(server.node.value.node).\(own)"
      var endpoint = ProxyEndpoint(server.node.value.address, server.service.value.port, weight: 1)
      clusters.append(gateway.cluster(name, EndpointSource(), fixedAt: [endpoint]))
      chains.append(ListenerChain(passing: name, to: name, label: "mesh_gateway_local_server.default.\(datacenter)"))
      endpoint.isHealthy = server.checks.areHealthy(onlyPassing: false)
      all.append(endpoint)
    }
    clusters.append(gateway.cluster(own, EndpointSource(), fixedAt: all))
    return chains
  }
}

extension ListenerChain {
  /// Forwards the connections with this SNI without ending their TLS.
  init(passing serverName: String, to cluster: String, label: String) {
    self.init()
    match.serverNames = [serverName]
    self.label = label
    self.cluster = cluster
  }
}
