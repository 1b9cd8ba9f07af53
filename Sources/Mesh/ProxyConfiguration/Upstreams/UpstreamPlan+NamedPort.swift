import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension MeshScope {
  /// The SNI by which a caller asks for a named port: `_metrics.api.default.dc1.internal.…`. The port takes the place of a
  /// subset, whose name cannot have an underscore. Mesh gateways route by it like by any other SNI.
  func name(ofPort port: String, of service: ServiceName, in datacenter: String) -> String {
    names.serverName(service, subset: "_" + port, datacenter: datacenter).folded
  }
}

/// Connections to a named port go straight to the instances that have it. Routers, splitters and resolvers describe the traffic
/// of the default port, so the discovery chain gives only the protocol and the settings for connections.
extension UpstreamPlan {
  func cluster(ofPort port: String, _ parts: ChainParts) -> ProxyCluster {
    let chain = parts.chain
    let own = chain.targets.values.sorted { $0.id < $1.id }.first {
      $0.serviceName.folded == service.folded && $0.datacenter == chain.datacenter && $0.peer.isEmpty
    }
    var target = DiscoveryTarget()
    target.service = own?.service ?? name
    target.namespace = service.namespace
    target.partition = service.partition
    target.datacenter = chain.datacenter
    target.meshGateway = own?.meshGateway ?? gateways
    target.sni = parts.scope.name(ofPort: port, of: service, in: chain.datacenter)

    var cluster = ProxyCluster()
    let usualName = chain.customizationHash.isEmpty ? target.sni : "\(chain.customizationHash)~\(target.sni)"
    cluster.name = envoyName(in: config.envoyClusterJSON) ?? usualName
    cluster.source = EndpointSource(target, from: parts.scope)
    cluster.source?.portName = port.folded
    cluster.service = service.label
    cluster.protocol = chain.protocol
    cluster.connectTimeout = own?.connectTimeout ?? connectTimeout
    cluster.limits = config.limits
    cluster.passiveHealthCheck = config.passiveHealthCheck
    cluster.tls = parts.scope.tls(to: target)
    cluster.prioritize(by: own?.prioritizeByLocality, from: parts.scope.locality)
    cluster.envoyJSON = config.envoyClusterJSON
    return cluster
  }
}
