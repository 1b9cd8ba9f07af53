package import Model
import ProconsulPeering
package import ProconsulProxySpec

/// A discovery chain as routes and clusters for a client that dials the instances itself.
package struct DirectChain: Sendable {
  package let routes: [ProxyRoute]
  package let clusters: [ProxyCluster]

  /// - Parameters:
  ///   - prefix: the prefix of the cluster names.
  ///   - trustDomain: set for a client with a mesh certificate, which dials sidecars and native instances.
  package init(_ chain: CompiledDiscoveryChain, prefix: String, trustDomain: String? = nil) {
    var parts = ChainParts(
      chain: chain, config: UpstreamConfig(),
      scope: MeshScope(namespace: chain.service.scope, datacenter: chain.datacenter, trustDomain: trustDomain ?? ""),
      prefix: prefix)
    // With a bundle, a peer stays among the failover targets, where it is reported as out of reach.
    for target in chain.targets.values where !target.peer.isEmpty {
      parts.peers[target.id] = ImportedService(bundle: TrustBundle())
    }
    routes = parts.routes
    clusters = parts.clusters.map { cluster in
      guard trustDomain == nil else { return cluster }
      var cluster = cluster
      cluster.source?.isOutsideMesh = true
      cluster.tls = nil
      return cluster
    }
  }
}
