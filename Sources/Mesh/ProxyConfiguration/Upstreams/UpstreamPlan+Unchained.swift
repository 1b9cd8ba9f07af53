import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// Upstreams without a discovery chain: prepared queries, and services that other clusters share.
extension UpstreamPlan {
  /// The only cluster of such an upstream; nil for others.
  func cluster(_ scope: MeshScope, from inputs: inout some ProxyInputs) -> ProxyCluster? {
    var cluster = ProxyCluster()
    var source = EndpointSource()
    cluster.protocol = config.protocol
    switch destination {
    case .service: return nil
    case .query:
      let place = upstream.datacenter.isEmpty ? scope.datacenter : upstream.datacenter
      source.query = name
      source.datacenter = place == scope.datacenter ? "" : place
      cluster.name = "\(name).default.\(place).query.\(scope.trustDomain)"
      cluster.service = name
      var tls = ClusterTLS()
      tls.versions = scope.outgoingTLS
      tls.serverName = cluster.name
      // The query decides which service it is, and may go on to another datacenter. Before that is known nobody is trusted.
      let found = source.execute(from: &inputs).flatMap { try? $0.get() }
      let datacenter = found?.datacenter ?? ""
      tls.identities = [
        scope.identity(of: found?.query.service.service ?? "", in: datacenter.isEmpty ? place : datacenter)
      ]
      cluster.tls = tls
    case .peer:
      source.service = name
      source.peer = upstream.destinationPeer
      source.gateways = .toPeers(gateways)
      let shared = inputs.sharedService(name, at: source.peer)
      cluster.name = scope.name(of: name, at: source.peer)
      cluster.service = name
      cluster.tls = scope.tls(to: shared)
      if cluster.protocol.isEmpty { cluster.protocol = shared?.protocol ?? "" }
    }
    cluster.name = envoyName(in: config.envoyClusterJSON) ?? cluster.name
    cluster.source = source
    cluster.connectTimeout =
      config.connectTimeoutMs > 0
      ? GoDuration(configured: config.connectTimeoutMs) : DiscoveryChainCompiler.defaultConnectTimeout
    cluster.limits = config.limits
    cluster.passiveHealthCheck = config.passiveHealthCheck
    cluster.envoyJSON = config.envoyClusterJSON
    return cluster
  }

  /// What happens to those who connect to such an upstream.
  func way(to cluster: ProxyCluster, tracing: String) -> ListenerChain {
    var way = ListenerChain()
    let place =
      destination == .query ? "prepared_query_\(name)" : "\(name).default.\(upstream.destinationPeer)"
    way.label = destination == .query ? "upstream.\(place)" : "upstream_peered.\(place)"
    guard ServiceProtocol.hasRequests(cluster.protocol) else {
      way.cluster = cluster.name
      return way
    }
    var http = HTTPHandling(cluster.protocol, RouteTable(id, to: cluster.name))
    http.envoyTracingJSON = tracing
    http.builtIn = BuiltInRequestOptions(opaque: upstream.config)
    way.http = http
    return way
  }
}
