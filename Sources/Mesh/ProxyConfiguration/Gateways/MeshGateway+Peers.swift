import Basics
import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulMeshRules
import ProconsulPeering
import ProconsulProxySpec

/// What a mesh gateway does for cluster peerings.
extension ProxySnapshot {
  /// - Returns: the filter chains for connections from and to peers.
  mutating func addPeers(of gateway: Gateway, from inputs: inout some ProxyInputs) -> [ListenerChain] {
    let bundles = inputs.trustBundles(of: gateway.registration.identity, kind: ServiceKind.meshGateway)
    var chains: [ListenerChain] = []
    if !bundles.isEmpty {
      chains += addExports(of: gateway, to: bundles, from: &inputs)
      addImports(of: gateway, from: &inputs)
    }
    if scope.isDefault, gateway.scope.settings.peering?.peerThroughMeshGateways == true {
      chains += addStreams(of: gateway, from: &inputs)
    }
    return chains
  }

  private mutating func addExports(
    of gateway: Gateway, to bundles: [TrustBundle], from inputs: inout some ProxyInputs
  ) -> [ListenerChain] {
    let exports = inputs.answerIfKnown(PeeredExports(), of: scope.defaultNamespace) ?? [:]
    var consumers: [ServiceName: [TrustBundle]] = [:]
    for bundle in bundles {
      for service in exports[bundle.peerName] ?? [] { consumers[service, default: []].append(bundle) }
    }
    return consumers.sorted { $0.key.precedes($1.key) }.compactMap { service, peers in
      guard let chain = try? inputs.answer(DiscoveryChainGet(service.name), of: service.scope)?.get() else {
        return nil
      }
      var parts = ChainParts(chain: chain, config: UpstreamConfig(), scope: gateway.scope)
      parts.prefix = "exported~"
      parts.leavesPartition = false
      return addExport(parts, to: peers, from: &inputs)
    }
  }

  /// TCP passes through to the sidecars. For HTTP the gateway ends TLS, so that it can apply routers and splitters.
  private mutating func addExport(
    _ parts: ChainParts, to peers: [TrustBundle], from inputs: inout some ProxyInputs
  ) -> ListenerChain? {
    let name = parts.chain.service.label(from: scope)
    var chain = ListenerChain()
    chain.label = "mesh_gateway_local_peered.\(parts.id)"
    chain.match.serverNames = peers.map { parts.scope.names.serverName(exported: parts.chain.service, to: $0.peerName) }
    guard parts.hasRequests else {
      clusters += parts.clusters.map { cluster in
        var plain = cluster
        plain.tls = nil
        return plain
      }
      chain.cluster = parts.startCluster
      return chain
    }
    guard let leaf = inputs.certificate(of: ServiceName(LeafCertificates.meshGateway, in: scope)) else {
      problems.append(
        "exported service \(name): for HTTP the gateway needs its own certificate, which requires mesh:write")
      return nil
    }
    identity.certificate = leaf.certPEM
    identity.privateKey = leaf.privateKeyPEM
    clusters += parts.clusters
    routeTables.append(RouteTable(name, parts.routes))
    chain.tls = ListenerTLS()
    chain.tls?.versions = parts.scope.incomingTLS
    chain.tls?.requiresCaller = true
    chain.admit(peers, parts.scope)
    chain.http = HTTPHandling(parts.chain.protocol)
    chain.http?.routeTable = name
    chain.http?.forwardedCaller = .replaced
    return chain
  }

  /// For local proxies in the mode `local`. The last filter chain finds these clusters by SNI.
  private mutating func addImports(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    for service in inputs.importedServices(in: scope) {
      let imported = inputs.importedService(service.serviceName, at: service.peer)
      guard let name = imported.serverName else { continue }
      var source = EndpointSource()
      source.serviceName = service.serviceName
      source.peer = service.peer
      clusters.append(gateway.cluster(name, source, imported.gateways))
    }
  }

  /// Passes the replication streams on: those of dialers to the local servers, and those of the local servers to acceptors.
  private mutating func addStreams(of gateway: Gateway, from inputs: inout some ProxyInputs) -> [ListenerChain] {
    let servers = (inputs.answer(HealthServiceNodes(service: "consul"), of: .default) ?? []).compactMap { server in
      let isAlive = server.checks.areHealthy(onlyPassing: false)
      return server.service.value.meta["grpc_tls_port"].flatMap { Int($0) }
        .map { ProxyEndpoint(server.node.value.address, $0, isHealthy: isAlive, weight: 1) }
    }
    let own = gateway.scope.names.peeringServerName(datacenter: datacenter)
    var chains = [addStream(own, label: "mesh_gateway_local_peering_server.default.\(datacenter)", servers, gateway)]
    var names: Set = [own]
    for peering in inputs.answerIfKnown(PeeringList(), of: .default)?.peerings ?? [] where !peering.hasEnded {
      // The peer has chosen this name, and must not capture other connections with it.
      let name = peering.peerServerName
      let labels = name.split(separator: ".")
      guard labels.count > 3, labels[0] == "server", labels[2] == "peering", names.insert(name).inserted else {
        continue
      }
      let endpoints = peering.dialedAddresses.compactMap { HostAndPort.split($0) }
        .map { ProxyEndpoint($0.host, Int($0.port), weight: 1) }
      chains.append(addStream(name, label: "mesh_gateway_remote_peering_servers.\(name)", endpoints, gateway))
    }
    return chains
  }

  private mutating func addStream(
    _ name: String, label: String, _ endpoints: [ProxyEndpoint], _ gateway: Gateway
  ) -> ListenerChain {
    clusters.append(gateway.cluster(name, EndpointSource(), fixedAt: endpoints))
    return ListenerChain(passing: name, to: name, label: label)
  }
}
