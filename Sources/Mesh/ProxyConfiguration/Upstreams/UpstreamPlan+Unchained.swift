import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec

/// Upstreams without a discovery chain: prepared queries and imported services.
extension UpstreamPlan {
  /// The only cluster of such an upstream; nil for others.
  func cluster(_ scope: MeshScope, from inputs: inout some ProxyInputs) -> ProxyCluster? {
    var cluster = ProxyCluster()
    var source = EndpointSource()
    var imported: ImportedService?
    cluster.protocol = config.protocol
    switch destination {
    case .service: return nil
    case .query:
      let place = upstream.datacenter.isEmpty ? scope.datacenter : upstream.datacenter
      source.query = name
      source.datacenter = place == scope.datacenter ? "" : place
      cluster.name = scope.names.serverName(preparedQuery: name, datacenter: place)
      cluster.service = name
      var tls = ClusterTLS()
      tls.versions = scope.outgoingTLS
      tls.serverName = cluster.name
      // The query determines the service and may fail over to another datacenter. Until it returns, no certificate is
      // trusted.
      let found = source.execute(from: &inputs).flatMap { try? $0.get() }
      let datacenter = found?.datacenter ?? ""
      tls.identities = [
        scope.identity(
          of: found.map { ServiceName($0.query.service.service, in: $0.query.service.scope) } ?? ServiceName(),
          in: datacenter.isEmpty ? place : datacenter)
      ]
      cluster.tls = tls
    case .peer:
      source.serviceName = service
      source.peer = upstream.destinationPeer
      source.gateways = .toPeers(gateways)
      imported = inputs.importedService(service, at: source.peer)
      cluster.name = imported?.clusterName(service, at: source.peer, scope) ?? ""
      cluster.service = service.label
      if cluster.protocol.isEmpty { cluster.protocol = imported?.meta?.protocol ?? "" }
    }
    cluster.name = envoyName(in: config.envoyClusterJSON) ?? cluster.name
    cluster.source = source
    cluster.connectTimeout = connectTimeout
    cluster.limits = config.limits
    cluster.passiveHealthCheck = config.passiveHealthCheck
    cluster.envoyJSON = config.envoyClusterJSON
    if let imported {
      imported.configure(&cluster, scope)
      cluster.ejectsAll()
    }
    return cluster
  }

  var connectTimeout: GoDuration {
    config.connectTimeoutMs > 0
      ? GoDuration(configured: config.connectTimeoutMs) : DiscoveryChainCompiler.defaultConnectTimeout
  }

  /// The filter chain for connections to such an upstream.
  func filterChain(to cluster: ProxyCluster, tracing: String) -> ListenerChain {
    var filterChain = ListenerChain()
    let imported = MeshNames.shortName(imported: PeeredServiceName(service, peer: upstream.destinationPeer))
    filterChain.label = destination == .query ? "upstream.prepared_query_\(name)" : "upstream_peered.\(imported)"
    guard ServiceProtocol.hasRequests(cluster.protocol) else {
      filterChain.cluster = cluster.name
      return filterChain
    }
    var table = RouteTable(id, to: cluster.name)
    if destination == .peer { table.hosts[0].name = imported }
    var http = HTTPHandling(cluster.protocol, table)
    http.envoyTracingJSON = tracing
    http.builtIn = BuiltInRequestOptions(opaque: upstream.config)
    filterChain.http = http
    return filterChain
  }
}
