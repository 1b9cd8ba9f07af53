import Model

/// The state of one compilation.
struct ChainCompilation<Source: ConfigEntrySource> {
  let service: ServiceName
  let settings: DiscoveryChainCompiler
  let source: Source
  let proxyDefaults: ProxyDefaults?
  var nodes: [String: DiscoveryGraphNode] = [:]
  var targets: [String: DiscoveryTarget] = [:]
  /// Number of resolver lookups so far.
  var steps = 0
  /// The protocol of the service, once known; all others in the chain must have the same.
  private var `protocol` = ""
  private var usesAdvancedRouting = false
  /// The overrides that had an effect.
  var effective = DiscoveryChainOverrides()

  init(service: ServiceName, settings: DiscoveryChainCompiler, source: Source) {
    self.service = service
    self.settings = settings
    self.source = source
    proxyDefaults = source.globalProxyDefaults
  }

  mutating func run() throws(DiscoveryChainError) -> CompiledDiscoveryChain {
    let start = try start()
    var flattening = SplitterFlattening(chain: service.label, nodes: nodes)
    try flattening.run(from: start)
    if usesAdvancedRouting, !ServiceProtocol.hasRequests(`protocol`) {
      throw .noAdvancedRouting(chain: service, protocol: `protocol`)
    }
    var chain = CompiledDiscoveryChain()
    chain.serviceName = service.name
    chain.namespace = service.namespace
    chain.partition = service.partition
    chain.datacenter = settings.datacenter
    chain.startNode = start
    chain.nodes = flattening.reached
    chain.targets = targets(of: chain.nodes)
    chain.namesNamespaces =
      !service.scope.isDefault || chain.targets.values.contains { !$0.serviceName.scope.isDefault }
    chain.protocol = `protocol`
    if !settings.overrides.protocol.isEmpty, settings.overrides.protocol != `protocol` {
      effective.protocol = settings.overrides.protocol
      chain.protocol = settings.overrides.protocol
    }
    chain.customizationHash = effective.hash
    chain.isDefault = isDefault(chain)
    let defaults = source.entry(ServiceDefaults.self, service)
    chain.serviceMeta = defaults?.meta ?? StringMap()
    chain.envoyExtensions = (proxyDefaults?.envoyExtensions ?? []) + (defaults?.envoyExtensions ?? [])
    return chain
  }

  /// Whether the chain equals the default behaviour without config entries.
  private func isDefault(_ chain: CompiledDiscoveryChain) -> Bool {
    guard let resolver = chain.nodes[chain.startNode]?.resolver else { return false }
    return resolver.isDefault && resolver.target == address(service).id
  }

  private func targets(of nodes: [String: DiscoveryGraphNode]) -> [String: DiscoveryTarget] {
    var used: [String: DiscoveryTarget] = [:]
    for resolver in nodes.values.lazy.compactMap(\.resolver) {
      for id in [resolver.target] + (resolver.failover?.targets ?? []) { used[id] = targets[id] }
    }
    return used
  }

  func isInOwnPartition(_ other: ServiceName) -> Bool { other.scope.isInSamePartition(as: service.scope) }

  func address(_ service: ServiceName, subset: String = "") -> TargetAddress {
    TargetAddress(service: service, subset: subset, datacenter: settings.datacenter)
  }

  /// Records that the chain includes a service: the first one determines the protocol of the chain.
  mutating func visit(_ service: ServiceName) throws(DiscoveryChainError) {
    let found = ServiceProtocol.of(service, in: source)
    if `protocol`.isEmpty { `protocol` = found }
    guard found == `protocol` else {
      throw .inconsistentProtocols(
        chain: self.service.label, service: service.label, protocol: found, expected: `protocol`)
    }
  }
}

/// The service that a reference in an entry points to. A reference without a name keeps the spelling by which the entry
/// was found.
func leading(
  from entry: some ChainEntry, as own: ServiceName, to name: String, in namespace: String, _ partition: String
) -> ServiceName {
  entry.service(name.isEmpty ? own.name : name, in: namespace, partition)
}

// MARK: Routers and splitters

extension ChainCompilation {
  /// Routers and splitters do not apply to a caller that overrides the protocol with a layer 4 one.
  private var ignoresAdvancedRouting: Bool {
    !settings.overrides.protocol.isEmpty && !ServiceProtocol.hasRequests(settings.overrides.protocol)
  }

  /// Creates all nodes.
  ///
  /// - Returns: the key of the first node.
  private mutating func start() throws(DiscoveryChainError) -> String {
    guard !ignoresAdvancedRouting, let router = source.entry(ServiceRouter.self, service) else {
      return try splitterOrResolver(service, subset: "", depth: 0)
    }
    try visit(service)
    usesAdvancedRouting = true
    var node = DiscoveryGraphNode()
    node.type = DiscoveryNodeType.router.rawValue
    node.name = MeshNames.qualifiedName(service)
    for definition in router.routes + [catchAll] {
      var route = DiscoveryRoute()
      route.definition = definition
      let destination = definition.destination
      let next = leading(
        from: router, as: service, to: destination?.service ?? "", in: destination?.namespace ?? "",
        destination?.partition ?? "")
      route.nextNode = try splitterOrResolver(
        next, subset: destination?.serviceSubset ?? "", depth: 0)
      node.routes.append(route)
    }
    nodes[node.key] = node
    return node.key
  }

  /// The default route for requests that match no other.
  private var catchAll: ServiceRoute {
    var match = ServiceRouteHTTPMatch()
    match.pathPrefix = "/"
    var destination = ServiceRouteDestination()
    destination.service = service.name
    destination.namespace = service.namespace
    destination.partition = service.partition
    var route = ServiceRoute()
    route.match = ServiceRouteMatch()
    route.match?.http = match
    route.destination = destination
    return route
  }

  private mutating func splitterOrResolver(
    _ service: ServiceName, subset: String, depth: Int
  ) throws(DiscoveryChainError) -> String {
    if subset.isEmpty, !ignoresAdvancedRouting, isInOwnPartition(service),
      let entry = source.entry(ServiceSplitter.self, service)
    {
      return try splitter(entry, depth: depth)
    }
    return try resolver(address(service, subset: subset))
  }

  private mutating func splitter(_ entry: ServiceSplitter, depth: Int) throws(DiscoveryChainError) -> String {
    var node = DiscoveryGraphNode()
    node.type = DiscoveryNodeType.splitter.rawValue
    node.name = MeshNames.qualifiedName(entry.service)
    if nodes[node.key] != nil { return node.key }
    guard depth < DiscoveryChainCompiler.depthMax else {
      throw .tooDeep(chain: service.label, limit: DiscoveryChainCompiler.depthMax)
    }
    try visit(entry.service)
    usesAdvancedRouting = true
    // Store the node before its splits, so that circular references terminate. They are reported once all nodes exist.
    nodes[node.key] = node
    for definition in entry.splits {
      var split = DiscoverySplit()
      split.definition = definition
      split.weight = definition.weight
      let next = entry.service(definition.service, in: definition.namespace, definition.partition)
      split.nextNode =
        next == entry.service
        ? try resolver(address(next, subset: definition.serviceSubset))
        : try splitterOrResolver(next, subset: definition.serviceSubset, depth: depth + 1)
      node.splits.append(split)
      // A proxy uses one load balancing policy for all splits: the first hash-based one.
      if node.loadBalancer == nil, let balancer = nodes[split.nextNode]?.loadBalancer, balancer.isHashBased {
        node.loadBalancer = balancer
      }
    }
    nodes[node.key] = node
    return node.key
  }
}

extension DiscoveryChainOverrides {
  /// A hash of the overrides; "" if there are none.
  fileprivate var hash: String {
    guard self != DiscoveryChainOverrides() else { return "" }
    let gateway = StructureHash("MeshGatewayConfig", ["Mode": StructureHash(meshGateway.mode)])
    let hash = StructureHash(
      "",
      [
        "OverrideMeshGateway": gateway, "OverrideProtocol": StructureHash(`protocol`),
        "OverrideConnectTimeout": StructureHash(Int(connectTimeout.nanoseconds)),
      ])
    return String(hash.text.prefix(8))
  }
}

extension LoadBalancer {
  /// Whether the policy selects instances by properties of the request.
  fileprivate var isHashBased: Bool { knownPolicy?.isHashBased ?? false }
}
