import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulPeering
import ProconsulProxySpec

/// What a proxy knows of a mesh service of a peer.
struct ImportedService {
  /// Nil until the peer has sent its roots, and after the peering has ended.
  var bundle: TrustBundle?
  /// One for each of the peer's mesh gateways.
  var instances: [ServiceInstance] = []

  var meta: PeeringServiceMeta? { instances.lazy.compactMap { $0.service.value.connect.value.peerMeta?.value }.first }
  var virtualAddress: String? { instances.first?.service.value.taggedAddresses["consul-virtual"]?.address }

  /// The peer's gateways as endpoints.
  var gateways: [ProxyEndpoint] { instances.map { ProxyEndpoint($0, onlyPassing: false, isInLocalDatacenter: false) } }

  /// The SNI that the peer's gateways expect; nil if it could be mistaken for the name of something else.
  var serverName: String? {
    guard let bundle, let name = meta?.sni.first, name.hasSuffix(".external.\(bundle.trustDomain)") else { return nil }
    return name
  }

  func clusterName(_ service: ServiceName, at peer: String, _ scope: MeshScope) -> String {
    MeshNames(trustDomain: bundle?.trustDomain ?? scope.trustDomain)
      .clusterName(imported: PeeredServiceName(service, peer: peer))
  }

  /// Sets how a sidecar reaches and verifies the service. Without roots or identities, it trusts no certificate.
  func configure(_ cluster: inout ProxyCluster, _ scope: MeshScope) {
    var tls = ClusterTLS()
    tls.versions = scope.outgoingTLS
    tls.serverName = serverName ?? ""
    // Anyone can claim the local trust domain with its public roots, and would then lead callers to local services.
    if let bundle, bundle.trustDomain != scope.trustDomain {
      tls.roots = bundle.roots
      tls.identities = meta?.spiffeID.filter { $0.hasPrefix("spiffe://\(bundle.trustDomain)/") } ?? []
    }
    if tls.identities.isEmpty { tls.identities = [scope.identity(of: ServiceName(), in: "")] }
    cluster.tls = tls
    // Gateways are often behind a load balancer that has only a name.
    let hosts = gateways.filter { IPAddress($0.address) == nil }
    guard cluster.source?.gateways == GatewaySide.none, let host = hosts.first(where: \.isHealthy) ?? hosts.first else {
      return
    }
    cluster.discovery = .dns
    cluster.source = nil
    cluster.endpoints = [host]
  }
}

// No proxy waits for what concerns peers, so that servers without peering hold none up.

extension ProxyInputs {
  mutating func importedService(_ service: ServiceName, at peer: String) -> ImportedService {
    var query = HealthServiceNodes(service: service.name, connect: true)
    query.peer = peer
    return ImportedService(
      bundle: answerIfKnown(TrustBundleRead(peer: peer), of: service.scope.defaultNamespace)?.bundle,
      instances: answer(query, of: service.scope) ?? [])
  }

  /// The peers that may call a service; for a mesh gateway, all peers.
  mutating func trustBundles(of service: ServiceName, kind: String = "") -> [TrustBundle] {
    let reply = answerIfKnown(
      TrustBundlesOfService(service.name, kind: kind, in: service.scope), of: service.scope.defaultNamespace)
    guard let reply, service.scope.with(namespace: reply.namespace) == service.scope else { return [] }
    return reply.bundles
  }

  mutating func importedServices(in scope: Scope) -> [PeeredServiceName] {
    answerIfKnown(PeeredUpstreams(), of: scope.defaultNamespace) ?? []
  }
}

extension ListenerChain {
  /// Lets the services of these peers present their certificates, and intentions name them.
  mutating func admit(_ peers: [TrustBundle], _ scope: MeshScope) {
    if peers.isEmpty { return }
    for peer in peers where peer.trustDomain != scope.trustDomain {
      callers?.peers[peer.peerName] = peer.trustDomain
      if !Scope(partition: peer.exportedPartition).isDefault {
        callers?.peerPartitions[peer.peerName] = peer.exportedPartition.folded
      }
      tls?.peerRoots[peer.trustDomain, default: []] += peer.roots
    }
    // The local mesh gateway names the caller in a header, which therefore has to reach the intentions.
    guard callers != nil, scope.settings.http?.sanitizeXForwardedClientCert != true else { return }
    http?.forwardedCaller = .kept
  }
}
