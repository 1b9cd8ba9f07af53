import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// A discovery chain as the clusters of a proxy, and the routes to them.
struct ChainParts {
  var chain: CompiledDiscoveryChain
  /// The caller's settings for the upstream.
  var config: UpstreamConfig
  let scope: MeshScope
  /// The targets in peers, by id.
  var peers: [String: ImportedService] = [:]
  /// Precedes the names of the clusters.
  var prefix = ""
  /// Whether the cluster of a failover has the `PassiveHealthCheck` too, as at Consul's ingress gateways.
  var checksAggregates = false
  /// Whether targets can be in other partitions. False for callers from peers, because other partitions do not know
  /// them.
  var leavesPartition = true

  /// The fully qualified name of the service.
  var id: String { TargetAddress(service: chain.service, datacenter: chain.datacenter).id }
  /// Whether routes apply to requests, or only connections are forwarded.
  var hasRequests: Bool { ServiceProtocol.hasRequests(chain.protocol) }

  /// Whether the service's own instances in the caller's datacenter are among the targets.
  var leadsToOwnInstances: Bool {
    chain.targets.values.contains {
      $0.serviceName == chain.service && $0.peer.isEmpty && $0.datacenter == scope.datacenter
    }
  }

  private var start: DiscoveryGraphNode? { chain.nodes[chain.startNode] }

  /// The cluster for TCP connections; nil if the chain needs HTTP.
  var startCluster: String? { start.flatMap { clusterName($0) } }

  // MARK: Clusters

  /// One cluster per target, and an aggregate cluster for each resolver with failover.
  var clusters: [ProxyCluster] {
    chain.nodes.sorted { $0.key < $1.key }.flatMap { clusters(of: $0.value) }
  }

  private func clusters(of node: DiscoveryGraphNode) -> [ProxyCluster] {
    guard let resolver = node.resolver, let name = clusterName(node), let target = chain.targets[resolver.target] else {
      return []
    }
    guard let failover = resolver.failover else { return [cluster(name, target, node.loadBalancer)] }
    // A peer without roots cannot be called.
    let usable = failover.targets.compactMap { chain.targets[$0] }.filter {
      $0.peer.isEmpty ? leavesPartition || $0.partition == chain.partition : peers[$0.id]?.bundle != nil
    }
    let parts = ([target] + usable).enumerated().map { place, target in
      var part = cluster("\(ProxyCluster.failoverPrefix)\(place)~\(name)", target, node.loadBalancer)
      part.connectTimeout = resolver.connectTimeout
      if isRemote(target) { part.ejectsAll() }
      return part
    }
    var whole = ProxyCluster()
    whole.name = name
    whole.discovery = .failover
    whole.clusters = parts.map(\.name)
    whole.service = target.serviceName.label
    whole.connectTimeout = resolver.connectTimeout
    if checksAggregates { whole.passiveHealthCheck = config.passiveHealthCheck }
    return [whole] + parts
  }

  /// The instances of a target.
  private func cluster(_ name: String, _ target: DiscoveryTarget, _ loadBalancer: LoadBalancer?) -> ProxyCluster {
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.source = EndpointSource(target, from: scope)
    cluster.service = target.serviceName.label
    cluster.protocol = chain.protocol
    cluster.connectTimeout = target.connectTimeout
    cluster.limits = config.limits
    cluster.passiveHealthCheck = config.passiveHealthCheck
    cluster.loadBalancer = loadBalancer
    if target.peer.isEmpty {
      cluster.tls = scope.tls(to: target)
      cluster.prioritize(by: target.prioritizeByLocality, from: scope.locality)
    } else {
      (peers[target.id] ?? ImportedService()).configure(&cluster, scope)
      cluster.ejectsAll()
    }
    if chain.isDefault { cluster.envoyJSON = config.envoyClusterJSON }
    return cluster
  }

  private func isRemote(_ target: DiscoveryTarget) -> Bool {
    !target.peer.isEmpty || target.datacenter != scope.datacenter || target.partition != scope.namespace.partition
  }

  /// The cluster name of a resolver. Chains with overrides get their own clusters.
  private func clusterName(_ node: DiscoveryGraphNode) -> String? {
    guard let resolver = node.resolver, let target = chain.targets[resolver.target] else { return nil }
    if chain.isDefault, let name = envoyName(in: config.envoyClusterJSON) { return name }
    let imported = peers[target.id] ?? ImportedService()
    let name = target.peer.isEmpty ? target.name : imported.clusterName(target.serviceName, at: target.peer, scope)
    return prefix + (chain.customizationHash.isEmpty ? name : "\(chain.customizationHash)~\(name)")
  }

  // MARK: Routes

  /// The routes, of which the last matches all remaining requests.
  var routes: [ProxyRoute] {
    guard let start else { return [] }
    if start.knownType == .router {
      return start.routes.compactMap { route in
        guard let next = chain.nodes[route.nextNode] else { return nil }
        var handling = route.definition?.destination ?? ServiceRouteDestination()
        handling.service = ""
        handling.serviceSubset = ""
        handling.namespace = ""
        handling.partition = ""
        return self.route(to: next, handling, route.definition?.match?.http)
      }
    }
    var handling = ServiceRouteDestination()
    handling.requestTimeout = start.resolver?.requestTimeout ?? .zero
    return [route(to: start, handling, nil)]
  }

  private func route(
    to node: DiscoveryGraphNode, _ handling: ServiceRouteDestination, _ match: ServiceRouteHTTPMatch?
  ) -> ProxyRoute {
    var route = ProxyRoute()
    route.match = match
    route.handling = handling
    route.hashPolicies = node.loadBalancer?.hashPolicies ?? []
    if node.knownType == .splitter {
      route.clusters = node.splits.compactMap { split in
        guard let name = chain.nodes[split.nextNode].flatMap({ clusterName($0) }) else { return nil }
        var cluster = WeightedCluster(name)
        cluster.weight = Int((split.weight * 100).rounded())
        cluster.requestHeaders = split.definition?.requestHeaders
        cluster.responseHeaders = split.definition?.responseHeaders
        return cluster
      }
    } else if let name = clusterName(node) {
      route.clusters = [WeightedCluster(name)]
    }
    return route
  }
}

extension ProxyCluster {
  /// Gives priority to the instances near the proxy, if the entries ask for that. Behind mesh gateways it cannot choose.
  mutating func prioritize(by preference: LocalityPreference?, from locality: Locality?) {
    guard preference?.mode == "failover", locality?.region.isEmpty == false, source?.gateways == GatewaySide.none else {
      return
    }
    source?.nearest = locality
    ejectsAll()
  }

  /// Lets outlier detection eject all endpoints. Health checks do not notice when another zone, datacenter or gateway
  /// is out of reach, and with the default limit of 10 % the proxy would never fail over.
  mutating func ejectsAll() {
    var check = passiveHealthCheck ?? PassiveHealthCheck()
    if check.maxEjectionPercent == nil { check.maxEjectionPercent = 100 }
    passiveHealthCheck = check
  }
}

extension EndpointSource {
  /// - Parameter home: the location of the caller.
  init(_ target: DiscoveryTarget, from home: MeshScope) {
    self.init()
    serviceName = target.serviceName
    peer = target.peer
    filter = target.subset.filter
    onlyPassing = target.subset.onlyPassing
    if !target.peer.isEmpty {
      gateways = .toPeers(target.meshGateway)
      return
    }
    if target.datacenter != home.datacenter { datacenter = target.datacenter }
    if target.partition != home.namespace.partition { importer = home.namespace.partition }
    if !datacenter.isEmpty || !importer.isEmpty { gateways = .toDatacenters(target.meshGateway) }
  }
}

extension GatewaySide {
  static func toDatacenters(_ gateways: MeshGatewayConfig) -> GatewaySide {
    switch gateways.knownMode {
    case .local: .local
    case .remote: .remote
    case .direct, .unset, nil: .none
    }
  }

  /// Imported instances already have the addresses of the peer's gateways.
  static func toPeers(_ gateways: MeshGatewayConfig) -> GatewaySide { gateways.knownMode == .local ? .local : .none }
}

extension MeshScope {
  func tls(to target: DiscoveryTarget) -> ClusterTLS {
    var tls = ClusterTLS()
    tls.versions = outgoingTLS
    tls.serverName = target.sni
    tls.identities = [identity(of: target.serviceName, in: target.datacenter)]
    return tls
  }
}

/// The name in a user-supplied Envoy resource, under which Envoy requests related resources.
package func envoyName(in json: String) -> String? {
  if json.isEmpty { return nil }
  let name = (try? Dynamic(json: Array(json.utf8)))?["name"]?.string
  return name?.isEmpty == false ? name : nil
}
