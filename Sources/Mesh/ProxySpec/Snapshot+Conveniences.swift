package import Model

extension ProxyListener {
  /// Unique in a snapshot. Changing the address makes it another listener, because Envoy cannot move one.
  package var id: String { socketPath.isEmpty ? "\(name):\(address):\(port)" : "\(name):\(socketPath)" }

  /// With the default chain last.
  package var allChains: [ListenerChain] { defaultChain.map { chains + [$0] } ?? chains }

  package init(_ name: String, _ address: String, _ port: Int, _ direction: TrafficDirection) {
    self.init()
    self.name = name
    self.address = address
    self.port = port
    self.direction = direction
  }
}

extension HTTPHandling {
  package init(_ protocol: String, _ routes: RouteTable? = nil) {
    self.init()
    self.protocol = `protocol`
    self.routes = routes
  }
}

extension ProxyRoute {
  /// The JWT providers that its requirements name.
  package var tokenProviderNames: Set<String> { Set(tokens.flatMap(\.providers).map(\.name)) }
}

extension RouteTable {
  /// The routes of all hosts.
  package var routes: [ProxyRoute] { hosts.flatMap(\.routes) }

  /// The JWT providers that its routes name.
  package var tokenProviderNames: Set<String> {
    var names: Set<String> = []
    for host in hosts {
      for route in host.routes where !route.tokens.isEmpty { names.formUnion(route.tokenProviderNames) }
    }
    return names
  }

  /// The names of the clusters that its routes lead to.
  package var clusters: [String] { routes.flatMap(\.clusters).map(\.name) }

  /// A table for all host names.
  package init(_ name: String, host: String? = nil, _ routes: [ProxyRoute]) {
    self.init()
    self.name = name
    var all = VirtualHost()
    all.name = host ?? name
    all.domains = ["*"]
    all.routes = routes
    hosts = [all]
  }

  /// A table with one route to one cluster.
  package init(
    _ name: String, to cluster: String, match: ServiceRouteHTTPMatch? = nil,
    handling: ServiceRouteDestination = ServiceRouteDestination()
  ) {
    var route = ProxyRoute()
    route.match = match
    route.handling = handling
    route.clusters = [WeightedCluster(cluster)]
    self.init(name, [route])
  }
}

extension WeightedCluster {
  package init(_ name: String) {
    self.init()
    self.name = name
  }
}

extension ProxySnapshot {
  /// Visits the filter chains of all listeners, of which there can be thousands, without collecting them.
  package func forEachChain(_ visit: (ListenerChain) -> Void) {
    for listener in listeners {
      for chain in listener.chains { visit(chain) }
      if let chain = listener.defaultChain { visit(chain) }
    }
  }
}
