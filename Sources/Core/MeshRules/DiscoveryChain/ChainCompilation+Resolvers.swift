import Model

extension ChainCompilation {
  /// The target after redirects and default subsets.
  private struct Resolution {
    let address: TargetAddress
    let entry: ServiceResolver?
  }

  /// Creates the node of a resolver, or of the one that it redirects to.
  ///
  /// - Returns: the key of the node.
  mutating func resolver(_ address: TargetAddress) throws(DiscoveryChainError) -> String {
    let resolution = try resolve(address)
    var node = DiscoveryGraphNode()
    node.type = DiscoveryNodeType.resolver.rawValue
    node.name = resolution.address.id
    if nodes[node.key] != nil { return node.key }
    let target = target(resolution)
    let entry = resolution.entry
    var resolver = DiscoveryResolver()
    resolver.connectTimeout = target.connectTimeout
    resolver.requestTimeout = entry?.requestTimeout ?? .zero
    resolver.isDefault = entry?.hasNoEffect ?? true
    resolver.target = target.id
    resolver.failover = try failover(resolution)
    node.resolver = resolver
    node.loadBalancer = entry?.loadBalancer
    nodes[node.key] = node
    return node.key
  }

  private mutating func resolve(_ first: TargetAddress) throws(DiscoveryChainError) -> Resolution {
    var address = first
    var seen: Set<TargetAddress> = []
    var order: [String] = []
    while true {
      steps += 1
      guard steps <= DiscoveryChainCompiler.stepsMax else {
        throw .tooManySteps(chain: service.label, limit: DiscoveryChainCompiler.stepsMax)
      }
      // The protocol of a peer's service is unknown here. The local entry for the same service name applies to it, too.
      if address.peer.isEmpty { try visit(address.service) }
      order.append(address.id)
      guard seen.insert(address).inserted else { throw .circularRedirect(order) }
      guard order.count <= DiscoveryChainCompiler.depthMax else {
        throw .tooManyRedirects(chain: service.label, limit: DiscoveryChainCompiler.depthMax)
      }
      guard let entry = source.entry(ServiceResolver.self, address.service) else {
        guard address.subset.isEmpty else {
          throw .missingSubset(service: address.service.label, subset: address.subset)
        }
        return Resolution(address: address, entry: nil)
      }
      if address.peer.isEmpty { try refuseFeaturesOfExternal(entry) }
      if let redirect = entry.redirect {
        let next = address.changed(
          service: leading(from: entry, as: address.service, to: redirect.service, in: redirect.namespace),
          subset: redirect.serviceSubset, datacenter: redirect.datacenter,
          peer: redirect.peer, home: settings.datacenter)
        if next != address {
          address = next
          continue
        }
      }
      if address.subset.isEmpty, !entry.defaultSubset.isEmpty {
        // Subsets only apply to local instances: they replace a target at a peer, as in Consul.
        address = address.changed(subset: entry.defaultSubset, home: settings.datacenter)
        continue
      }
      guard address.subset.isEmpty || entry.subsets[address.subset] != nil else {
        throw .missingSubset(service: address.service.label, subset: address.subset)
      }
      return Resolution(address: address, entry: entry)
    }
  }

  /// The failover targets: resolved like any other target, but without their own failover.
  private mutating func failover(_ resolution: Resolution) throws(DiscoveryChainError) -> DiscoveryFailover? {
    guard let entry = resolution.entry,
      let definition = entry.failover[resolution.address.subset] ?? entry.failover["*"]
    else { return nil }
    var failover = DiscoveryFailover()
    var known: Set<String> = [resolution.address.id]
    for address in resolution.address.alternatives(definition, of: entry, home: settings.datacenter)
    where address != resolution.address {
      let target = target(try resolve(address))
      if known.insert(target.id).inserted { failover.targets.append(target.id) }
    }
    guard !failover.targets.isEmpty else { return nil }
    failover.policy = definition.policy ?? proxyDefaults?.failoverPolicy
    return failover
  }

  private mutating func target(_ resolution: Resolution) -> DiscoveryTarget {
    let address = resolution.address
    let entry = resolution.entry
    if let known = targets[address.id] { return known }
    var target = DiscoveryTarget()
    target.id = address.id
    target.service = address.service.name
    target.namespace = address.service.namespace
    target.serviceSubset = address.subset
    target.datacenter = address.datacenter
    target.peer = address.peer
    target.connectTimeout = connectTimeout(entry)
    target.subset = entry?.subsets[address.subset] ?? ServiceResolverSubset()
    target.name = address.serverName(trustDomain: settings.trustDomain)
    target.sni = target.name
    let preferences = [entry?.prioritizeByLocality, proxyDefaults?.prioritizeByLocality]
    target.prioritizeByLocality = preferences.compactMap(\.self).first { !$0.mode.isEmpty }
    let defaults = source.entry(ServiceDefaults.self, address.service)
    target.transparentProxy.dialedDirectly =
      defaults?.transparentProxy.dialedDirectly == true || proxyDefaults?.transparentProxy.dialedDirectly == true
    if let external = defaults?.externalSNI, !external.isEmpty, address.peer.isEmpty {
      target.external = true
      target.sni = external
    } else {
      target.meshGateway = meshGateway(defaults)
    }
    targets[target.id] = target
    return target
  }

  private func refuseFeaturesOfExternal(_ entry: ServiceResolver) throws(DiscoveryChainError) {
    guard source.entry(ServiceDefaults.self, entry.service)?.externalSNI.isEmpty == false else { return }
    if entry.redirect != nil { throw .external(service: entry.name, feature: "redirects") }
    if !entry.subsets.isEmpty { throw .external(service: entry.name, feature: "subsets") }
    if !entry.failover.isEmpty { throw .external(service: entry.name, feature: "failover") }
  }

  private mutating func connectTimeout(_ entry: ServiceResolver?) -> GoDuration {
    let own = entry?.connectTimeout ?? .zero
    let natural = own > .zero ? own : DiscoveryChainCompiler.defaultConnectTimeout
    let override = settings.overrides.connectTimeout
    guard override > .zero, override != natural else { return natural }
    effective.connectTimeout = override
    return override
  }

  private mutating func meshGateway(_ defaults: ServiceDefaults?) -> MeshGatewayConfig {
    var natural = defaults?.meshGateway ?? MeshGatewayConfig()
    if natural.mode.isEmpty { natural.mode = proxyDefaults?.meshGateway.mode ?? "" }
    let override = settings.overrides.meshGateway
    guard !override.mode.isEmpty, override != natural else { return natural }
    effective.meshGateway = override
    return override
  }
}

extension TargetAddress {
  /// The failover targets relative to this address.
  fileprivate func alternatives(_ failover: ServiceResolverFailover, of entry: ServiceResolver, home: String)
    -> [TargetAddress]
  {
    if !failover.targets.isEmpty {
      return failover.targets.map {
        changed(
          service: leading(from: entry, as: service, to: $0.service, in: $0.namespace), subset: $0.serviceSubset,
          datacenter: $0.datacenter, peer: $0.peer, home: home)
      }
    }
    let datacenters = failover.datacenters.isEmpty ? [""] : failover.datacenters
    return datacenters.map {
      changed(
        service: leading(from: entry, as: service, to: failover.service, in: failover.namespace),
        subset: failover.serviceSubset, datacenter: $0, home: home)
    }
  }
}

extension ServiceResolver {
  /// Whether the entry has no effect on the resolution.
  fileprivate var hasNoEffect: Bool {
    var bare = ServiceResolver()
    bare.common = common
    return self == bare
  }
}
