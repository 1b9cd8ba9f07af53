import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec

extension MeshScope {
  /// The SNI with which terminating gateways are asked for one address of an external destination.
  func name(ofDestination address: String, of service: ServiceName) -> String {
    names.serverName(service, destination: address, datacenter: datacenter)
  }
}

extension ProxySnapshot {
  /// Routes connections to external destinations through their terminating gateways.
  ///
  /// - Parameter rest: the cluster for requests to other hosts; nil rejects them.
  mutating func addDestinations(
    of sidecar: Sidecar, _ outbound: inout OutboundListener, rest: String?, from inputs: inout some ProxyInputs
  ) {
    /// The HTTP destinations, which are selected by the `Host` header, by port.
    var hosts: [Int: [VirtualHost]] = [:]
    for service in inputs.answer(IntentionDestinations(service: sidecar.proxy.destinationServiceName), of: scope) ?? []
    {
      let chain = try? inputs.answer(DiscoveryChainGet(service.name), of: service.scope)?.get()
      let defaults = inputs.entry(ServiceDefaults.self, service)
      guard let chain, let destination = defaults?.destination, let target = chain.targets.values.first else {
        continue
      }
      let hasRequests = ServiceProtocol.hasRequests(chain.protocol)
      for address in destination.addresses {
        var cluster = ProxyCluster()
        cluster.name = sidecar.scope.name(ofDestination: address, of: service)
        cluster.source = EndpointSource(target, from: sidecar.scope)
        cluster.service = service.label
        cluster.protocol = chain.protocol
        cluster.connectTimeout = target.connectTimeout
        cluster.tls = sidecar.scope.tls(to: target)
        cluster.tls?.serverName = cluster.name
        clusters.append(cluster)
        var filterChain = ListenerChain()
        filterChain.label = "upstream.\(TargetAddress(service: service, datacenter: datacenter).id)"
        let isNamed = IPAddress(address) == nil
        if isNamed, hasRequests {
          var host = RouteTable(cluster.name, to: cluster.name).hosts[0]
          host.domains = [address, "\(address):\(destination.port)"]
          hosts[destination.port, default: []].append(host)
          continue
        }
        if hasRequests {
          filterChain.http = HTTPHandling(chain.protocol, RouteTable(cluster.name, to: cluster.name))
        } else {
          filterChain.cluster = cluster.name
        }
        if isNamed {
          outbound.add(filterChain, host: address, port: destination.port)
        } else {
          outbound.add(OutboundChain(filterChain, to: [address], port: destination.port))
        }
      }
    }
    for (port, hosts) in hosts.sorted(by: { $0.key < $1.key }) {
      var filterChain = ListenerChain()
      filterChain.label = "upstream.destinations_\(port)"
      var table = RouteTable("destinations_\(port)", [])
      if let rest { table = RouteTable(table.name, to: rest) } else { table.hosts = [] }
      table.hosts += hosts
      filterChain.http = HTTPHandling("http", table)
      outbound.add(filterChain, host: nil, port: port)
    }
  }
}
