import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulPeering
import ProconsulProxySpec

extension ProxySnapshot {
  /// Adds the external services that a terminating gateway's config entry links. Callers select one by SNI.
  mutating func addLinkedServices(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let links = inputs.answer(CatalogGatewayServices(gateway: gateway.name), of: scope) ?? []
    let global = inputs.entry(ProxyDefaults.self, ServiceName("global", in: scope))
    var chains: [ListenerChain] = []
    for link in links where link.gatewayKind == kind {
      let name = link.service
      let defaults = inputs.entry(ServiceDefaults.self, name)
      let resolver = inputs.entry(ServiceResolver.self, name)
      let callers = CallerPolicy(of: name, gateway.registration, from: &inputs)
      let instances = inputs.outline(of: HealthServiceNodes(service: name.name, connect: false), in: name.scope)
      var clusters = gateway.clusters(of: name, resolver, instances, isOutsideMesh: true, from: &inputs)
      if link.serviceKind == "destination", let destination = defaults?.destination {
        clusters = gateway.clusters(of: name, at: destination)
      }
      for provider in callers.tokenProviders(in: scope, from: &inputs) where !tokenProviders.contains(provider) {
        tokenProviders.append(provider)
      }
      extensions += (defaults?.envoyExtensions ?? []).map { ProxyExtension($0, upstream: name.label) }
      // Callers expect the service's identity, not the gateway's.
      let leaf = inputs.certificate(of: name, hosts: [])
      if let leaf { certificates.append(ProxyCertificate(name.label, leaf)) }
      let service = LinkedServiceParts(
        link: link, protocol: ServiceProtocol.of(defaults, global), resolver: resolver, callers: callers,
        certificates: leaf == nil ? [] : [name.label], maxRequestHeadersKB: Int(defaults?.maxRequestHeadersKB ?? 0),
        scope: gateway.scope)
      checkRateLimits(of: defaults, protocol: service.protocol)
      let peers = link.serviceKind == "destination" ? [] : inputs.trustBundles(of: name)
      for (place, cluster) in clusters.map(service.cluster).enumerated() {
        self.clusters.append(cluster)
        var chain = service.chain(to: cluster)
        chain.admit(peers, gateway.scope)
        // TCP connections of peers keep their SNI. The first cluster is that of the whole service.
        if place == 0 {
          chain.match.serverNames += peers.map {
            gateway.scope.names.serverName(exported: link.service, to: $0.peerName)
          }
        }
        chains.append(chain)
        if service.hasRequests { routeTables.append(service.routes(to: cluster).limited(by: defaults?.rateLimits)) }
      }
    }
    listeners = gateway.listeners(.inbound, label: "terminating_gateway") { _ in chains }
  }
}

/// An external service as represented by a terminating gateway.
private struct LinkedServiceParts {
  let link: GatewayService
  let `protocol`: String
  let resolver: ServiceResolver?
  let callers: CallerPolicy
  /// The names of the certificates with the service's identity.
  let certificates: [String]
  /// 0 falls back to the gateway's option.
  let maxRequestHeadersKB: Int
  let scope: MeshScope

  var hasRequests: Bool { ServiceProtocol.hasRequests(`protocol`) }

  /// The cluster with the link's TLS settings. Without a CA file, connections are plaintext.
  func cluster(_ instances: ProxyCluster) -> ProxyCluster {
    var cluster = instances
    cluster.protocol = `protocol`
    if link.caFile.isEmpty { return cluster }
    var tls = ClusterTLS()
    tls.serverName = link.sni
    tls.identities = link.sni.isEmpty ? [] : [link.sni]
    tls.files = TLSFiles()
    tls.files?.authorities = link.caFile
    tls.files?.certificate = link.certFile
    tls.files?.privateKey = link.keyFile
    cluster.tls = tls
    return cluster
  }

  /// The filter chain for the cluster's SNI, which enforces the service's intentions.
  func chain(to cluster: ProxyCluster) -> ListenerChain {
    var chain = ListenerChain()
    chain.match.serverNames = [cluster.name]
    chain.tls = ListenerTLS()
    chain.tls?.versions = scope.incomingTLS
    chain.tls?.requiresCaller = true
    chain.tls?.certificates = certificates
    chain.callers = callers
    chain.label = "upstream.\(TargetAddress(service: link.service, datacenter: scope.datacenter).id)"
    guard hasRequests else {
      chain.cluster = cluster.name
      return chain
    }
    var http = HTTPHandling(`protocol`)
    http.routeTable = cluster.name
    http.tellsCaller = scope.forwardsClientCert(`protocol`)
    http.normalization = scope.normalization
    http.maxRequestHeadersKB = maxRequestHeadersKB
    chain.http = http
    return chain
  }

  func routes(to cluster: ProxyCluster) -> RouteTable {
    var route = ProxyRoute()
    route.clusters = [WeightedCluster(cluster.name)]
    route.handling.requestTimeout = resolver?.requestTimeout ?? .zero
    route.hashPolicies = resolver?.loadBalancer?.hashPolicies ?? []
    // The callers of a destination have already named its host.
    route.rewritesHost = link.autoHostRewrite && link.serviceKind != "destination"
    var table = RouteTable(cluster.name, [route])
    if scope.settings.validateClusters { table.validatesClusters = true }
    return table
  }
}
