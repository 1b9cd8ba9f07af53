package import Model
import ProconsulMeshRules
package import ProconsulStore

// Merges config entries into the registration of a proxy or gateway. The registration's own values take precedence.

extension NodeService {
  /// The query for the central configuration; nil unless the service is a proxy or gateway.
  package func configurationQuery(hasTenancy: Bool) -> ServiceConfigurationGet? {
    guard let representedService else { return nil }
    let proxy = proxy.value
    var query = ServiceConfigurationGet(representedService)
    query.mode = proxy.mode
    query.meshGateway = proxy.meshGateway
    query.upstreams = proxy.upstreams.filter(\.isService).map {
      PeeredServiceName($0.destination(from: scope, hasTenancy: hasTenancy), peer: $0.destinationPeer)
    }
    return query
  }

  /// Merges the result of `configurationQuery`.
  package mutating func merge(_ central: ServiceConfiguration, hasTenancy: Bool) {
    if representedService == nil { return }
    var merged = proxy.value
    merged.merge(central)
    if kind == ServiceKind.connectProxy {
      merged.mergeUpstreams(central.upstreams) { [scope] in $0.destination(from: scope, hasTenancy: hasTenancy) }
    }
    proxy = Boxed(merged)
  }

  /// The registration with the config entries of a state.
  package func merged(in state: StateSnapshot) -> NodeService {
    var service = self
    service.merge(configuration(in: state), hasTenancy: state.tables.hasNamespaces)
    return service
  }

  /// The registration as its author wrote it. Agents merge a registration before they add it to the catalog, so a value
  /// that equals the central one counts as inherited. The Kubernetes controller merges nothing.
  package func defined(in state: StateSnapshot) -> NodeService {
    if isPodSidecar { return self }
    let central = configuration(in: state)
    var own = proxy.value
    own.config = own.config.subtracting(central.proxyConfig)
    if own.mode == central.mode { own.mode = "" }
    if own.mutualTLSMode == central.mutualTLSMode { own.mutualTLSMode = "" }
    if own.meshGateway == central.meshGateway { own.meshGateway = MeshGatewayConfig() }
    if own.envoyExtensions == central.envoyExtensions { own.envoyExtensions = [] }
    if own.transparentProxy == central.transparentProxy { own.transparentProxy = TransparentProxyConfig() }
    own.expose.paths.removeAll { $0.parsedFromCheck || central.expose.paths.contains($0) }
    own.upstreams.removeAll(where: \.centrallyConfigured)
    for (place, upstream) in own.upstreams.enumerated() {
      let name = PeeredServiceName(
        upstream.destination(from: scope, hasTenancy: state.tables.hasNamespaces), peer: upstream.destinationPeer)
      guard let config = central.upstreams.first(where: { $0.upstream == name })?.config else { continue }
      own.upstreams[place].config = upstream.config.subtracting(config)
      if upstream.meshGateway.mode == config.meshGatewayMode { own.upstreams[place].meshGateway.mode = "" }
    }
    var service = self
    service.proxy = Boxed(own)
    return service
  }

  private func configuration(in state: StateSnapshot) -> ServiceConfiguration {
    configurationQuery(hasTenancy: state.tables.hasNamespaces)?.configuration(in: WatchedEntries(state).in(scope))
      ?? ServiceConfiguration()
  }
}

extension ConnectProxyConfig {
  fileprivate mutating func merge(_ central: ServiceConfiguration) {
    config = config.completed(with: central.proxyConfig)
    if mode.isEmpty { mode = central.mode }
    if mutualTLSMode.isEmpty { mutualTLSMode = central.mutualTLSMode }
    if meshGateway.mode.isEmpty { meshGateway = central.meshGateway }
    expose = expose.completed(with: central.expose)
    if accessLogs.isEmptyValue { accessLogs = central.accessLogs }
    if envoyExtensions.isEmpty { envoyExtensions = central.envoyExtensions }
    transparentProxy = transparentProxy.completed(with: central.transparentProxy)
  }

  /// A transparent proxy also gets the upstreams that only config entries name.
  fileprivate mutating func mergeUpstreams(_ central: [UpstreamSettings], _ destination: (Upstream) -> ServiceName) {
    var settings: [[String]: DynamicMap] = [:]
    for found in central { settings[[found.upstream.serviceName.label, found.upstream.peer]] = found.config }
    var named: Set<[String]> = []
    for index in upstreams.indices where upstreams[index].isService {
      let key = [destination(upstreams[index]).label, upstreams[index].destinationPeer]
      named.insert(key)
      if let config = settings[key] { upstreams[index].merge(config) }
    }
    guard mode == "transparent" else { return }
    for found in central where named.insert([found.upstream.serviceName.label, found.upstream.peer]).inserted {
      upstreams.append(Upstream(found))
    }
  }
}

extension ExposeConfig {
  /// Takes the settings that are not set here from a more general place.
  func completed(with general: ExposeConfig) -> ExposeConfig {
    var merged = self
    merged.checks = checks || general.checks
    if paths.isEmpty { merged.paths = general.paths }
    return merged
  }
}

extension TransparentProxyConfig {
  /// Takes the settings that are not set here from a more general place.
  func completed(with general: TransparentProxyConfig) -> TransparentProxyConfig {
    var merged = self
    if outboundListenerPort == 0 { merged.outboundListenerPort = general.outboundListenerPort }
    merged.dialedDirectly = dialedDirectly || general.dialedDirectly
    return merged
  }
}

extension Upstream {
  fileprivate var isService: Bool { ["", "service"].contains(destinationType) }

  fileprivate mutating func merge(_ central: DynamicMap) {
    if meshGateway.mode.isEmpty { meshGateway.mode = central.meshGatewayMode }
    config = config.completed(with: central)
    // It has a field of its own.
    config["mesh_gateway"] = nil
  }

  fileprivate init(_ settings: UpstreamSettings) {
    self.init()
    destinationName = settings.upstream.serviceName.name
    destinationPeer = settings.upstream.peer
    destinationNamespace = settings.upstream.serviceName.namespace
    destinationPartition = settings.upstream.serviceName.partition
    config = settings.config
    meshGateway.mode = settings.config.meshGatewayMode
    centrallyConfigured = true
  }
}

extension DynamicMap {
  /// Adds the members of another map that are missing or null in this one.
  fileprivate func completed(with other: DynamicMap) -> DynamicMap {
    if members.isEmpty { return other }
    var merged = other
    for (name, value) in members where value != .null || other[name] == nil { merged[name] = value }
    return merged
  }

  /// Without the members that have the same value in another map.
  fileprivate func subtracting(_ other: DynamicMap) -> DynamicMap {
    var rest = self
    for (name, value) in members where other[name] == value { rest[name] = nil }
    return rest
  }

  fileprivate var meshGatewayMode: String { self["mesh_gateway"]?["Mode"]?.string ?? "" }
}

extension QueryResult {
  /// The result with central configuration merged into its proxies and gateways, for `?merge-central-config`.
  ///
  /// - Parameter change: applies its second argument to each row.
  func merged(
    in state: StateSnapshot, _ change: (inout Value, (Row<NodeService>) -> Row<NodeService>) -> Void
  ) -> QueryResult {
    let source = WatchedEntries(state)
    var result = self
    change(&result.value) { row in
      guard let query = row.value.configurationQuery(hasTenancy: state.tables.hasNamespaces) else { return row }
      var service = row.value
      service.merge(query.configuration(in: source.in(service.scope)), hasTenancy: state.tables.hasNamespaces)
      return Row(service)
    }
    guard !source.points.isEmpty else { return result }
    result.index = max(index, source.index)
    result.watch += source.points
    return result
  }
}

extension QueryResult<[ServiceInstance]> {
  func merged(in state: StateSnapshot) -> Self {
    merged(in: state) { instances, merge in
      for index in instances.indices { instances[index].service = merge(instances[index].service) }
    }
  }
}
