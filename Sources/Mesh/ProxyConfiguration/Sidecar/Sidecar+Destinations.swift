import Model
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulSubjects

extension MeshScope {
  /// The name by which terminating gateways are asked for one address of a service outside the mesh (`Destination` of its
  /// defaults). It has the form of a subset's name.
  func name(ofDestination address: String, of service: String) -> String {
    let subset = String(address.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
    return "\(subset).\(service).default.\(datacenter).internal.\(trustDomain)"
  }
}

extension ProxySnapshot {
  /// Takes connections to services outside the mesh to the terminating gateways that stand for them.
  ///
  /// - Parameter rest: the cluster of requests to other hosts; nil refuses them.
  mutating func addDestinations(
    of sidecar: Sidecar, _ outbound: inout OutboundListener, rest: String?, from inputs: inout some ProxyInputs
  ) {
    /// Hosts that share a port, for those that are told apart by their requests.
    var hosts: [Int: [VirtualHost]] = [:]
    for service in inputs.answer(IntentionDestinations(service: sidecar.proxy.destinationServiceName)) ?? [] {
      let chain = try? inputs.answer(DiscoveryChainGet(service.name))?.get()
      let defaults = inputs.entry(ServiceDefaults.self, service.name)
      guard let chain, let destination = defaults?.destination, let target = chain.targets.values.first else {
        continue
      }
      let hasRequests = ServiceProtocol.hasRequests(chain.protocol)
      for address in destination.addresses {
        var cluster = ProxyCluster()
        cluster.name = sidecar.scope.name(ofDestination: address, of: service.name)
        cluster.source = EndpointSource(target, from: datacenter)
        cluster.service = service.name
        cluster.protocol = chain.protocol
        cluster.connectTimeout = target.connectTimeout
        cluster.tls = sidecar.scope.tls(to: target)
        cluster.tls?.serverName = cluster.name
        clusters.append(cluster)
        var way = ListenerChain()
        way.label = "upstream.\(service.name).default.default.\(datacenter)"
        let isNamed = IPAddress(address) == nil
        if isNamed, hasRequests {
          var host = RouteTable(cluster.name, to: cluster.name).hosts[0]
          host.domains = [address, "\(address):\(destination.port)"]
          hosts[destination.port, default: []].append(host)
          continue
        }
        if hasRequests {
          way.http = HTTPHandling(chain.protocol, RouteTable(cluster.name, to: cluster.name))
        } else {
          way.cluster = cluster.name
        }
        if isNamed {
          outbound.add(way, host: address, port: destination.port)
        } else {
          outbound.add(way, to: [address], port: destination.port)
        }
      }
    }
    for (port, hosts) in hosts.sorted(by: { $0.key < $1.key }) {
      var way = ListenerChain()
      way.label = "upstream.destinations_\(port)"
      var table = RouteTable("destinations_\(port)", [])
      if let rest { table = RouteTable(table.name, to: rest) } else { table.hosts = [] }
      table.hosts += hosts
      way.http = HTTPHandling("http", table)
      outbound.add(way, host: nil, port: port)
    }
  }
}
