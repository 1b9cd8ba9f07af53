import Basics
import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulMeshRules
import ProconsulStore

/// The services that one peer may use. Both lists are sorted.
struct ExportedNames: Sendable, Equatable {
  var services: [ServiceName] = []
  /// What a wildcard adds for the mesh only: names that have a router, splitter or resolver, but no instances.
  var chainsOnly: [ServiceName] = []
}

extension StateSnapshot {
  /// The service of the servers, which is never exported.
  static let serverService = "consul"

  var exportRules: QueryResult<[Export]> {
    QueryResult(
      index: configEntryIndex, value: exports,
      watch: [.configEntries(.exportedServices), .configEntries(.samenessGroup)])
  }

  /// The CA roots of the datacenter.
  var roots: QueryResult<CARoots> { read(in: .default, ConnectCARoots().evaluate) }

  func exportedNames(to peer: String) -> QueryResult<ExportedNames> {
    var result = QueryResult(index: 0, value: ExportedNames(), watch: [])
    let rules = result.follow(exportRules).filter { $0.peers.contains { $0.isSameName(as: peer) } }
    var names = Set(rules.map(\.service).filter { $0.name != anyService })
    var withChains: Set<ServiceName> = []
    for pattern in rules.map(\.service) where pattern.name == anyService {
      names.formUnion(result.follow(services(matching: pattern)))
      let found = read(inEach: pattern.scope.isAllNamespaces ? scopes : [pattern.scope]) { state in
        let chains = WatchedEntries(state)
        let names = chains.servicesWithChains.map { ServiceName($0, in: state.scope) }
        return QueryResult(index: state.configEntryIndex, value: names, watch: chains.points)
      }
      withChains.formUnion(result.follow(found))
    }
    result.value = ExportedNames(
      services: Self.exportable(names), chainsOnly: Self.exportable(withChains.subtracting(names)))
    return result
  }

  private static func exportable(_ names: Set<ServiceName>) -> [ServiceName] {
    names.filter { !$0.name.isSameName(as: serverService) }.sorted { $0.precedes($1) }
  }

  /// The discovery chain of a service that peers can reach through the mesh; nil for any other.
  func exportedChain(of name: String, datacenter: String) -> QueryResult<CompiledDiscoveryChain?> {
    var result = QueryResult<CompiledDiscoveryChain?>(index: configEntryIndex, value: nil, watch: [])
    let source = WatchedEntries(self)
    let hasChain =
      source.entry(ServiceRouter.self, name) != nil || source.entry(ServiceSplitter.self, name) != nil
      || source.entry(ServiceResolver.self, name) != nil
    if hasChain || result.follow(isInMesh(name)) {
      let trustDomain = result.follow(roots).trustDomain
      let chain = try? DiscoveryChainCompiler(datacenter: datacenter, trustDomain: trustDomain).compile(
        name, in: source)
      let leadsToServers = chain?.targets.values.contains { $0.service.isSameName(as: Self.serverService) } ?? false
      if !trustDomain.isEmpty, !leadsToServers { result.value = chain }
    }
    result.watch += source.points
    return result
  }

  /// Whether a service has a sidecar, is native, or stands behind a terminating gateway.
  private func isInMesh(_ name: String) -> QueryResult<Bool> {
    let service = ServiceKey(name)
    let hasProxy = tables.kindNames[.of(KindOf.connectEnabled, name)] != nil
    return QueryResult(
      index: tables.index(of: IndexName.kindNames(KindOf.connectEnabled)),
      value: hasProxy || !tables.gateways(.terminatingGateway, leadingTo: service.name).isEmpty,
      watch: [.connect(service)] + tables.watch(.terminatingGateway, leadingTo: service))
  }

  /// The bundles of the peers that may call a service: it, or a chain that leads to it, is exported to them. Sorted by peer.
  ///
  /// - Parameter service: nil for the bundles of all peers.
  func trustBundles(forCallersOf service: String?) -> QueryResult<[TrustBundle]> {
    var result = read(in: scope.defaultNamespace) { state in
      let all = state.tables.trustBundles.rows.values.compactMap { state.tables.trustBundle(of: $0.value.peerName) }
      return state.result(all, following: IndexName.peerings, IndexName.trustBundles)
    }
    let all = result.value
    // Without peers, changes of config entries wake no proxy.
    guard let service, !all.isEmpty else { return result }
    let chains = chains(leadingTo: service)
    let names = chains.map { ServiceName($0, in: scope) }
    result.index = max(result.index, configEntryIndex)
    let rules =
      service.isSameName(as: Self.serverService) ? [] : result.follow(read(in: scope.defaultNamespace, \.exportRules))
    let peers = Set(rules.filter { names.contains(where: $0.service.covers) }.flatMap(\.peers).map(\.folded))
    result.value = all.filter { peers.contains($0.peerName.folded) }
    for kind in [ConfigEntryKind.serviceRouter, .serviceSplitter, .serviceResolver] {
      result.watch += chains.map { .mentions(of: $0, as: .service(kind)) }
    }
    return result
  }

  // MARK: Addresses

  /// Whether streams pass through mesh gateways (`PeerThroughMeshGateways`).
  var peersThroughGateways: QueryResult<Bool> {
    configEntry(MeshDefaults.kind, "mesh").map { $0?.as(MeshDefaults.self)?.peering?.peerThroughMeshGateways ?? false }
  }

  /// Where peers reach this cluster's servers, sorted.
  func addressesForPeers(onlyAlive: Bool) -> QueryResult<[String]> {
    guard scope.isDefault else { return read(in: .default) { $0.addressesForPeers(onlyAlive: onlyAlive) } }
    var result = QueryResult<[String]>(index: 0, value: [], watch: [])
    if result.follow(peersThroughGateways) {
      result.value = result.follow(meshGateways()).map { $0.address(in: "wan") }
    } else {
      for server in result.follow(healthServiceNodes(Self.serverService)) {
        let isAlive = server.checks.filter { $0.value.checkID == CheckID.serfHealth }.areHealthy(onlyPassing: false)
        let meta = server.service.value.meta
        guard isAlive || !onlyAlive, let port = (meta["grpc_tls_port"] ?? meta["grpc_port"]).flatMap({ Int($0) }) else {
          continue
        }
        result.value.append(HostAndPort.join(server.nodeAddress(in: "wan"), port))
      }
    }
    result.value = Set(result.value).sorted(by: bytewiseLess)
    return result
  }

  /// The local mesh gateways through which this cluster's servers dial peers; empty unless they are configured to.
  /// These gateways know only the default partition's peerings.
  var gatewaysToPeers: [String] {
    scope.isDefault && peersThroughGateways.value ? meshGateways().value.map { $0.address(in: "lan") } : []
  }
}

extension ServiceInstance {
  fileprivate func nodeAddress(in network: String) -> String {
    node.value.taggedAddresses[network].flatMap { $0.isEmpty ? nil : $0 } ?? node.value.address
  }

  /// `host:port` in the network `lan` or `wan`.
  fileprivate func address(in network: String) -> String {
    let service = service.value
    if let tagged = service.taggedAddresses[network], !tagged.address.isEmpty {
      return HostAndPort.join(tagged.address, tagged.port == 0 ? service.port : tagged.port)
    }
    return HostAndPort.join(service.address.isEmpty ? nodeAddress(in: network) : service.address, service.port)
  }
}
