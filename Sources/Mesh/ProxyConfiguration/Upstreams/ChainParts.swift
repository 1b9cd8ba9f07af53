import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// A discovery chain as the clusters of a proxy, and the routes to them.
struct ChainParts {
  let chain: CompiledDiscoveryChain
  /// What the caller wants of the service.
  var config: UpstreamConfig
  let scope: MeshScope
  /// What other clusters say of the services that they share, by the ids of targets.
  var peers: [String: PeeringServiceMeta] = [:]

  /// Names the service where its datacenter does not go without saying.
  var id: String { "\(chain.serviceName).\(chain.namespace).\(chain.partition).\(chain.datacenter)" }
  /// Whether routes apply to requests, or only connections are forwarded.
  var hasRequests: Bool { ServiceProtocol.hasRequests(chain.protocol) }

  private var start: DiscoveryGraphNode? { chain.nodes[chain.startNode] }

  /// Where connections go; nil for chains that need requests.
  var startCluster: String? { start.flatMap { clusterName($0) } }

  // MARK: Clusters

  /// Those that the chain leads to: one for each target, and one more where others stand in for it.
  var clusters: [ProxyCluster] {
    chain.nodes.sorted { $0.key < $1.key }.flatMap { clusters(of: $0.value) }
  }

  private func clusters(of node: DiscoveryGraphNode) -> [ProxyCluster] {
    guard let resolver = node.resolver, let name = clusterName(node), let target = chain.targets[resolver.target] else {
      return []
    }
    guard let failover = resolver.failover else { return [cluster(name, target, node.loadBalancer)] }
    let targets = [target] + failover.targets.compactMap { chain.targets[$0] }
    let parts = targets.enumerated().map { place, target in
      var part = cluster("failover-target~\(place)~\(name)", target, node.loadBalancer)
      part.connectTimeout = resolver.connectTimeout
      if isElsewhere(target) { part.ejectsAll() }
      return part
    }
    var whole = ProxyCluster()
    whole.name = name
    whole.discovery = .failover
    whole.clusters = parts.map(\.name)
    whole.service = target.service
    whole.connectTimeout = resolver.connectTimeout
    return [whole] + parts
  }

  /// The instances of a target.
  private func cluster(_ name: String, _ target: DiscoveryTarget, _ loadBalancer: LoadBalancer?) -> ProxyCluster {
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.source = EndpointSource(target, from: scope.datacenter)
    cluster.service = target.service
    cluster.protocol = chain.protocol
    cluster.connectTimeout = target.connectTimeout
    cluster.limits = config.limits
    cluster.passiveHealthCheck = config.passiveHealthCheck
    cluster.loadBalancer = loadBalancer
    cluster.tls = target.peer.isEmpty ? scope.tls(to: target) : scope.tls(to: peers[target.id])
    if chain.isDefault { cluster.envoyJSON = config.envoyClusterJSON }
    return cluster
  }

  private func isElsewhere(_ target: DiscoveryTarget) -> Bool {
    !target.peer.isEmpty || target.datacenter != scope.datacenter
  }

  /// The cluster that a resolver stands for. Chains that callers changed have clusters of their own.
  private func clusterName(_ node: DiscoveryGraphNode) -> String? {
    guard let resolver = node.resolver, let target = chain.targets[resolver.target] else { return nil }
    if chain.isDefault, let name = envoyName(in: config.envoyClusterJSON) { return name }
    let name = target.peer.isEmpty ? target.name : scope.name(of: target.service, at: target.peer)
    return chain.customizationHash.isEmpty ? name : "\(chain.customizationHash)~\(name)"
  }

  // MARK: Routes

  /// Where requests go; the last route takes all that are left.
  var routes: [ProxyRoute] {
    guard let start else { return [] }
    if start.type == DiscoveryGraphNode.router {
      return start.routes.compactMap { route in
        guard let next = chain.nodes[route.nextNode] else { return nil }
        var handling = route.definition?.destination ?? ServiceRouteDestination()
        (handling.service, handling.serviceSubset, handling.namespace, handling.partition) = ("", "", "", "")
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
    if node.type == DiscoveryGraphNode.splitter {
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
  /// Lets a proxy eject all instances that do not answer. Nobody here notices when another datacenter or its gateway fails, and
  /// by default a proxy ejects only a tenth: it would never fail over.
  fileprivate mutating func ejectsAll() {
    var check = passiveHealthCheck ?? PassiveHealthCheck()
    if check.maxEjectionPercent == nil { check.maxEjectionPercent = 100 }
    passiveHealthCheck = check
  }
}

extension EndpointSource {
  /// - Parameter home: the datacenter of the caller.
  init(_ target: DiscoveryTarget, from home: String) {
    self.init()
    service = target.service
    peer = target.peer
    filter = target.subset.filter
    onlyPassing = target.subset.onlyPassing
    if !target.peer.isEmpty {
      gateways = .toPeers(target.meshGateway)
    } else if target.datacenter != home {
      datacenter = target.datacenter
      gateways = GatewaySide(rawValue: target.meshGateway.mode) ?? .none
    }
  }
}

extension GatewaySide {
  /// What other clusters share has the addresses of their gateways already.
  static func toPeers(_ gateways: MeshGatewayConfig) -> GatewaySide { gateways.mode == "local" ? .local : .none }
}

extension MeshScope {
  func tls(to target: DiscoveryTarget) -> ClusterTLS {
    var tls = ClusterTLS()
    tls.versions = outgoingTLS
    tls.serverName = target.sni
    tls.identities = [identity(of: target.service, in: target.datacenter)]
    return tls
  }

  /// - Parameter peer: what another cluster says of the service; nil while it says nothing, and then nobody is trusted.
  func tls(to peer: PeeringServiceMeta?) -> ClusterTLS {
    var tls = ClusterTLS()
    tls.versions = outgoingTLS
    tls.serverName = peer?.sni.first ?? ""
    tls.identities = peer?.spiffeID ?? [identity(of: "", in: "")]
    return tls
  }

  /// The name of a service that another cluster shares.
  func name(of service: String, at peer: String) -> String { "\(service).default.\(peer).external.\(trustDomain)" }
}

/// The name of what Envoy gets in place of a part: the one under which it asks for more.
package func envoyName(in json: String) -> String? {
  if json.isEmpty { return nil }
  let name = (try? Dynamic(json: Array(json.utf8)))?["name"]?.string
  return name?.isEmpty == false ? name : nil
}
