import Model

extension ChainCompilation {
  /// The target after redirects and default subsets.
  private struct Resolution {
    let address: TargetAddress
    let entry: ServiceResolver?
    /// The remaining members of the sameness group, if a redirect leads to one.
    var alternatives: [Resolution] = []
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

    resolver.target = target.id
    resolver.failover = try failover(resolution)
    resolver.isDefault = (entry?.hasNoEffect ?? true) && resolver.failover == nil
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
      guard isInOwnPartition(address.service) else { return try resolveInOtherPartition(address) }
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
        let named = leading(
          from: entry, as: address.service, to: redirect.service, in: redirect.namespace, redirect.partition)
        if !redirect.samenessGroup.isEmpty {
          let twins = twins(
            of: address.changed(service: named, home: settings.datacenter),
            source.members(ofGroup: redirect.samenessGroup))
          guard var first = twins.first else { throw .missingGroup(redirect.samenessGroup) }
          first.alternatives = Array(twins.dropFirst())
          return first
        }
        let next = address.changed(
          service: named,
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

  /// Resolves a service in another partition. That partition's entries cannot redirect this partition's traffic, and
  /// are private to it. Only the subsets of an exported service apply, since its gateways route by them.
  private func resolveInOtherPartition(_ address: TargetAddress) throws(DiscoveryChainError) -> Resolution {
    let resolution = subsetResolution(address)
    guard address.subset.isEmpty || resolution.address.subset == address.subset else {
      throw .missingSubset(service: address.service.label, subset: address.subset)
    }
    return resolution
  }

  /// Resolves only the subset. A subset that the service does not define is replaced by the service's default subset.
  private func subsetResolution(_ address: TargetAddress) -> Resolution {
    let isVisible =
      isInOwnPartition(address.service)
      || source.in(address.service.scope).partitions(importing: address.service.name).contains(service.partition)
    let stored = isVisible && address.peer.isEmpty ? source.entry(ServiceResolver.self, address.service) : nil
    var entry = ServiceResolver()
    entry.subsets = stored?.subsets ?? [:]
    var address = address
    if entry.subsets[address.subset] == nil { address.subset = stored?.defaultSubset ?? "" }
    return Resolution(address: address, entry: entry)
  }

  /// The same service at each member of a sameness group.
  private func twins(of address: TargetAddress, _ members: [SamenessGroupMember]) -> [Resolution] {
    members.map { member in
      var twin = address.changed(peer: member.peer, home: settings.datacenter)
      twin.service = member.twin(of: address.service)
      return subsetResolution(twin)
    }
  }

  private mutating func failover(_ resolution: Resolution) throws(DiscoveryChainError) -> DiscoveryFailover? {
    let definition = resolution.entry.flatMap { $0.failover[resolution.address.subset] ?? $0.failover["*"] }
    var failover = DiscoveryFailover()
    var known: Set<String> = [resolution.address.id]
    for alternative in try alternatives(to: resolution, definition) where known.insert(alternative.address.id).inserted
    {
      failover.targets.append(target(alternative).id)
    }
    guard !failover.targets.isEmpty else { return nil }
    failover.policy = definition?.policy ?? proxyDefaults?.failoverPolicy
    return failover
  }

  /// The failover targets: resolved like any other target, but without their own failover.
  private mutating func alternatives(to resolution: Resolution, _ definition: ServiceResolverFailover?)
    throws(DiscoveryChainError) -> [Resolution]
  {
    let address = resolution.address
    guard let entry = resolution.entry, let definition else {
      if !resolution.alternatives.isEmpty { return resolution.alternatives }
      // A target that names a datacenter, peer or partition was chosen for that location, so it does not fail over.
      guard address == self.address(address.service, subset: address.subset), isInOwnPartition(address.service),
        source.entry(ServiceDefaults.self, address.service)?.externalSNI.isEmpty ?? true
      else { return [] }
      return twins(of: address, source.defaultGroup?.orderedMembers ?? [])
    }
    let listed = address.alternatives(definition, of: entry, home: settings.datacenter)
    guard definition.samenessGroup.isEmpty else {
      let members = source.members(ofGroup: definition.samenessGroup)
      if members.isEmpty { throw .missingGroup(definition.samenessGroup) }
      return listed.flatMap { twins(of: $0, members) }
    }
    var resolved: [Resolution] = []
    for other in listed where other != address {
      let next = try resolve(other)
      resolved += [next] + next.alternatives
    }
    return resolved
  }

  private mutating func target(_ resolution: Resolution) -> DiscoveryTarget {
    let address = resolution.address
    let entry = resolution.entry
    if let known = targets[address.id] { return known }
    var target = DiscoveryTarget()
    target.id = address.id
    target.service = address.service.name
    target.namespace = address.service.namespace
    target.partition = address.service.partition
    target.serviceSubset = address.subset
    target.datacenter = address.datacenter
    target.peer = address.peer
    target.connectTimeout = connectTimeout(entry)
    target.subset = entry?.subsets[address.subset] ?? ServiceResolverSubset()
    target.name = address.serverName(trustDomain: settings.trustDomain)
    target.sni = target.name
    let preferences = [entry?.prioritizeByLocality, proxyDefaults?.prioritizeByLocality]
    target.prioritizeByLocality = preferences.compactMap(\.self).first { !$0.mode.isEmpty }
    // For a service in another partition, the local entry with the same name applies, as it does for peers.
    let namesake = ServiceName(address.service.name, in: address.service.scope.with(partition: service.partition))
    let defaults = source.entry(ServiceDefaults.self, namesake)
    target.transparentProxy.dialedDirectly =
      defaults?.transparentProxy.dialedDirectly == true || proxyDefaults?.transparentProxy.dialedDirectly == true
    if let external = defaults?.externalSNI, !external.isEmpty, address.peer.isEmpty, isInOwnPartition(address.service)
    {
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
          service: leading(from: entry, as: service, to: $0.service, in: $0.namespace, $0.partition),
          subset: $0.serviceSubset,
          datacenter: $0.datacenter, peer: $0.peer, home: home)
      }
    }
    let datacenters = failover.datacenters.isEmpty ? [""] : failover.datacenters
    return datacenters.map {
      changed(
        service: leading(from: entry, as: service, to: failover.service, in: failover.namespace, ""),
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
