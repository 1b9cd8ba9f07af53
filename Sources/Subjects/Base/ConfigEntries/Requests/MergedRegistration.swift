package import Model
import ProconsulStore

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
