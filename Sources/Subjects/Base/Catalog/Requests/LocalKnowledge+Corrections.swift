package import Model
package import ProconsulKernel

/// Corrects the servers' last response with the agent's own registrations and with gossip. Each function returns nil if
/// nothing changes.
extension LocalKnowledge {
  /// - Parameter matches: whether the query selects an instance. An instance that the query found in another way, such
  ///   as a gateway, is kept.
  func correct(_ cached: [ServiceInstance], hasChecks: Bool = true, matches: (ServiceInstance) -> Bool)
    -> [ServiceInstance]?
  {
    let local = cached.filter { isOwn($0.node.value) }
    var instances = cached.compactMap { old -> ServiceInstance? in
      guard isOwn(old.node.value) else { return old }
      guard let service = current(old.service) else { return nil }
      let new = ServiceInstance(
        node: old.node, service: service, checks: hasChecks ? checks(of: service, cached: old.checks) : [])
      return matches(new) || !matches(old) ? new : nil
    }
    let node = local.first?.node ?? node
    let nodeChecks = local.first?.checks.filter(\.value.serviceID.isEmpty) ?? [aliveCheck]
    let added = newServices(besides: local.map(\.service)) {
      matches(ServiceInstance(node: node, service: $0, checks: []))
    }
    if !added.isEmpty, isVisible(node.value) {
      instances += added.map {
        ServiceInstance(node: node, service: $0, checks: hasChecks ? checks(of: $0, cached: nodeChecks) : [])
      }
    }
    // An isolated agent sees all other agents as failed, so gossip is never allowed to remove the last healthy instance
    // of a service.
    let gossiped = instances.map {
      ServiceInstance(node: $0.node, service: $0.service, checks: $0.checks.map(correct(byGossip:)))
    }
    let served = Set(gossiped.filter { $0.checks.areHealthy(onlyPassing: false) }.map(\.service.value.service))
    instances = zip(instances, gossiped).map { served.contains($0.service.value.service) ? $1 : $0 }
    return instances == cached ? nil : instances
  }

  func correct(_ cached: [Row<HealthCheck>], matches: (HealthCheck) -> Bool) -> [Row<HealthCheck>]? {
    let updated = cached.compactMap(current)
    let known = Set(updated.map(\.value).filter(isOwn).map { ServiceName($0.checkID, in: $0.scope) })
    let permitted = checks.filter {
      $0.key.name.isEmpty || (isRead($0.key.scope) && services[$0.key]?.isPermitted == true)
    }
    let added = ([aliveCheck] + permitted.values.joined().sorted { $0.value.checkID < $1.value.checkID }).filter {
      matches($0.value) && !known.contains(ServiceName($0.value.checkID, in: $0.value.scope))
        && isVisible($0.value, in: $0.value.scope)
    }
    let corrected = updated.map(correct(byGossip:)).filter { matches($0.value) } + added
    return corrected == cached ? nil : corrected
  }

  /// - Parameter cached: the agent's own node; nil if the catalog was not queried for the node, or does not have it.
  func correct(own cached: NodeServices?) -> NodeServices? {
    guard cached != nil || isVisible(node.value) else { return nil }
    let services =
      (cached?.services ?? []).compactMap(current) + newServices(besides: cached?.services ?? []) { _ in true }
    return services == cached?.services ? nil : NodeServices(node: cached?.node ?? node, services: services)
  }

  /// The agent's services that the response lacks, limited to those that the tokens of the registration and of the read
  /// are known to permit.
  func newServices(besides known: [Row<NodeService>], where matches: (Row<NodeService>) -> Bool) -> [Row<NodeService>] {
    let known = Set(known.map(\.value.foldedID))
    return services.filter { id, own in
      own.isPermitted && isRead(id.scope) && matches(own.service) && !known.contains(id) && isVisible(own.service.value)
    }.map(\.value.service).sorted { $0.value.id < $1.value.id }
  }

  /// Nodes of other partitions and of peers may have the same name.
  func isOwn(node name: String, peer: String) -> Bool {
    peer.isEmpty && scope.partitionOrEmpty == node.value.partition
      && (name.isSameName(as: node.value.node) || name == node.value.id)
  }

  func isOwn(_ other: Node) -> Bool {
    other.peerName.isEmpty && other.partition == node.value.partition && other.node.isSameName(as: node.value.node)
  }

  private func isOwn(_ check: HealthCheck) -> Bool {
    check.peerName.isEmpty && check.scope.partitionOrEmpty == node.value.partition
      && check.node.isSameName(as: node.value.node)
  }

  private func isRead(_ other: Scope) -> Bool { other == scope || other.allNamespaces == scope }

  private func isVisible(_ record: some Guarded, in place: Scope? = nil) -> Bool {
    scope.partitionOrEmpty == node.value.partition
      && reader().map { record.isVisible(to: $0.in(place ?? scope.defaultNamespace)) } == true
  }

  private var aliveCheck: Row<HealthCheck> {
    var check = HealthCheck()
    check.node = node.value.node
    check.checkID = CheckID.serfHealth
    check.name = "Serf Health Status"
    check.status = CheckStatus.passing.rawValue
    check.scope = scope.defaultNamespace
    return Row(check)
  }

  /// The agent's current version of a service; nil if the agent no longer has it under this name.
  private func current(_ cached: Row<NodeService>) -> Row<NodeService>? {
    guard let own = services[cached.value.foldedID] else { return nil }
    var service = own.service.value
    if service.enableTagOverride { service.tags = cached.value.tags }
    if service.agrees(with: cached.value) { return cached }
    guard service.service == cached.value.service || (own.isPermitted && isVisible(service)) else { return nil }
    service.taggedAddresses.merge(
      cached.value.taggedAddresses.filter { $0.key.hasPrefix(NodeService.virtualAddressTag) }
    ) { $1 }
    return own.isPermitted ? Row(service) : cached
  }

  private func checks(of service: Row<NodeService>, cached: [Row<HealthCheck>]) -> [Row<HealthCheck>] {
    let updated = cached.compactMap(current)
    let own = (checks[ServiceName("")] ?? []) + (checks[service.value.foldedID] ?? [])
    return updated + own.filter { check in !updated.contains { $0.value.checkID == check.value.checkID } }
  }

  /// The agent's current version of a check; nil if the agent no longer has it.
  private func current(_ cached: Row<HealthCheck>) -> Row<HealthCheck>? {
    guard isOwn(cached.value), !cached.value.belongsToServers else { return cached }
    let own = checks[cached.value.owner]?.first { $0.value.checkID == cached.value.checkID }
    if let own, let registration = services[cached.value.owner], registration.isPermitted,
      own.value.serviceName == cached.value.serviceName,
      own.value.serviceTags != cached.value.serviceTags, own.value.serviceTags == registration.service.value.tags
    {
      return own
    }
    return own.map { cached.with(status: $0.value.status, output: $0.value.output) }
  }

  private func correct(byGossip row: Row<HealthCheck>) -> Row<HealthCheck> {
    guard row.value.checkID == CheckID.serfHealth, row.value.peerName.isEmpty,
      row.value.scope.partitionOrEmpty == node.value.partition, let isAlive = members[row.value.node.folded]
    else { return row }
    return row.with(
      status: (isAlive ? CheckStatus.passing : .critical).rawValue,
      output: "Gossip reports the node as \(isAlive ? "alive" : "failed or gone"), and no server responds.")
  }
}

extension LocalKnowledge {
  package mutating func add(_ service: NodeService, isPermitted: Bool) {
    var service = service
    service.weights = service.weights?.orDefault ?? Weights()
    services[service.foldedID] = (Row(service), isPermitted)
  }

  package mutating func add(_ check: HealthCheck) { checks[check.owner, default: []].append(Row(check)) }
}

extension NodeService {
  fileprivate var foldedID: ServiceName { ServiceName(id.folded, in: scope) }
}

extension HealthCheck {
  fileprivate var owner: ServiceName { ServiceName(serviceID.folded, in: serviceID.isEmpty ? .default : scope) }
}

extension Row<HealthCheck> {
  /// A change of the output alone is not a correction, because it would wake blocking queries each time a check runs.
  fileprivate func with(status: String, output: String) -> Row<HealthCheck> {
    guard status != value.status else { return self }
    var check = value
    check.status = status
    check.output = output
    return Row(check)
  }
}
