import Model
import ProconsulKernel
package import ProconsulStore

/// The tagged address that contains the virtual IP of a mesh service. Terminating gateways have one for each service behind them,
/// whose name follows after a colon.
package let virtualTag = "consul-virtual"

extension StateTransaction {
  /// Whether virtual IPs are assigned and released as Consul does. Until Consul enables them, the rules of Proconsul's first
  /// release apply.
  private var assignsLikeConsul: Bool {
    origin == .consul
      ? tables.systemMetadata[.of(ConsulFeatureFlags.virtualIPs)] != nil : !follows(.virtualIPsOfMeshInstances)
  }

  // MARK: Assigning

  /// Adds the service's virtual IP to a mesh instance, or those of the services behind a terminating gateway.
  mutating func assignVirtualIP(to service: inout NodeService) {
    if service.kind == ServiceKind.terminatingGateway { return assignLinkedAddresses(to: &service) }
    guard let destination = service.connectDestination, !destination.isEmpty,
      service.peerName.isEmpty || assignsLikeConsul,
      let address = virtualIP(of: destination, peer: service.peerName)
    else { return }
    var tagged = ServiceAddress()
    tagged.address = address
    tagged.port = service.defaultPort
    service.taggedAddresses[virtualTag] = tagged
    if service.peerName.isEmpty { assignPortAddresses(service.meshPorts, of: destination) }
  }

  private mutating func assignLinkedAddresses(to gateway: inout NodeService) {
    guard gateway.peerName.isEmpty else { return }
    let prefix = virtualTag + ":"
    gateway.taggedAddresses = gateway.taggedAddresses.filter { !$0.key.hasPrefix(prefix) }
    for name in linkedServices(gateway.service) {
      var tagged = ServiceAddress()
      tagged.address = virtualIP(ofLinked: name) ?? ""
      if !tagged.address.isEmpty { gateway.taggedAddresses[prefix + name.label(from: scope)] = tagged }
    }
  }

  /// Assigns the virtual IPs that a config entry implies, after it was stored.
  ///
  /// - Parameter linkedBefore: the services that were behind a terminating gateway; nil for other kinds.
  mutating func assignVirtualIPs(for entry: ConfigEntry, linkedBefore: [ServiceName]?) {
    if holdsAddress(entry.kind, entry.name) { virtualIP(of: entry.name) }
    guard let linkedBefore else { return }
    if assignsLikeConsul {
      for name in linkedServices(entry.name) { virtualIP(ofLinked: name) }
    }
    linksChanged(of: entry.name, before: linkedBefore)
  }

  /// Whether such an entry gives its service a virtual IP, even without instances.
  func holdsAddress(_ kind: ConfigEntryKind, _ name: String) -> Bool {
    switch kind {
    case .serviceDefaults, .serviceRouter, .serviceSplitter, .serviceResolver: true
    case .serviceIntentions: name != "*" && assignsLikeConsul
    default: false
    }
  }

  /// The names in the config entry of a terminating gateway, including the wildcard.
  func linkedServices(_ gateway: String) -> [ServiceName] {
    tables.entry(TerminatingGateway.self, gateway)?.services.map { $0.target(from: scope) } ?? []
  }

  @discardableResult private mutating func virtualIP(ofLinked service: ServiceName) -> String? {
    guard
      service.scope == scope
        || (service.name != "*" && (service.scope.isDefault || tables.isWritable(service.scope)))
    else { return nil }
    return within(service.scope) { $0.virtualIP(of: service.name) }
  }

  /// Updates the instances of a terminating gateway after a change of its config entry.
  ///
  /// - Parameter before: the services that were behind it.
  mutating func linksChanged(of gateway: String, before: [ServiceName]) {
    // Consul leaves the addresses of a deleted entry as they are.
    if assignsLikeConsul, tables.entry(TerminatingGateway.self, gateway) == nil { return }
    let instances = tables.services.index(Schemas.ServiceIndex.name).values(prefix: ServiceKey(gateway).prefix)
    for entry in Array(instances) where entry.service.value.kind == ServiceKind.terminatingGateway {
      var service = entry.service.value
      // From then on, Consul shows missing metadata as an empty object.
      service.meta = service.meta.present
      put(service, node: NodeKey(entry.nodeName))
    }
    for service in before {
      let key = ServiceKey(service.name)
      within(service.scope) {
        if !$0.hasInstances(key, in: Schemas.ServiceIndex.connect) { $0.releaseVirtualIP(of: key) }
      }
    }
  }

  /// The virtual IP of a service. Assigns one if necessary: a released one, else the next.
  ///
  /// - Returns: nil if all addresses are in use.
  @discardableResult mutating func virtualIP(of name: String, peer: String = "") -> String? {
    if let row = tables.virtualIPs[tables.addressKey(name, peer: peer)] { return row.value.address }
    return assignAddress(to: PeeredServiceName(ServiceName(name, in: scope), peer: peer))
  }

  /// - Returns: nil if all addresses are in use.
  @discardableResult mutating func assignAddress(to service: PeeredServiceName, portName: String = "") -> String? {
    guard let offset = allocateOffset() else { return nil }
    var row = ServiceVirtualIP()
    row.service = service
    row.portName = portName
    row.ip = offset.mapped
    row.createIndex = index
    row.modifyIndex = index
    guard let placed = placeInConfiguredRanges(row, offset: offset) else {
      giveBack(row.ip)
      return nil
    }
    restore(placed)
    return placed.address
  }

  mutating func giveBack(_ offset: Bytes) {
    var free = FreeVirtualIP()
    free.ip = offset
    restore(free)
  }

  private mutating func allocateOffset() -> VirtualAddressOffset? {
    if assignsLikeConsul, let last = takeReleasedAddresses().last { return VirtualAddressOffset(last.value.ip) }
    let free = tables.freeVirtualIPs
    if let given = free.rows.values(prefix: Schemas.returnedAddress).first(where: { _ in true }) {
      tables.freeVirtualIPs.remove(row: given, owner: owner)
      return VirtualAddressOffset(given.value.ip)
    }
    let highest = free.rows.values(prefix: Schemas.addressCounter).first { _ in true }
    let offset = highest.flatMap { VirtualAddressOffset($0.value.ip) }.map(\.next) ?? VirtualAddressOffset(1)
    guard let offset else { return nil }
    if let highest { tables.freeVirtualIPs.remove(row: highest, owner: owner) }
    var counter = FreeVirtualIP()
    counter.ip = offset.mapped
    counter.isCounter = true
    restore(counter)
    return offset
  }

  // MARK: Releasing

  /// Consul ties a virtual IP to the instances with the service's own name, so removing a sidecar does not release it.
  mutating func releaseVirtualIP(afterRemoving instance: ServiceEntry) {
    guard assignsLikeConsul, hasAddress(instance.serviceKey) else { return }
    // Until now, the wildcard of a terminating gateway has covered the service.
    let service = instance.service.value
    let isOutsideMesh = service.kind == ServiceKind.typical && service.connectDestination == nil
    if isOutsideMesh, service.peerName.isEmpty, isLinked("*") { return }
    releaseVirtualIP(of: instance.serviceKey)
  }

  /// The first release tied an address to the instances that provide the service in the mesh.
  mutating func releaseVirtualIP(afterLeavingMesh service: ServiceKey) {
    if !assignsLikeConsul { releaseVirtualIP(of: service) }
  }

  /// Releases the virtual IP of a service when neither an instance, a config entry for it nor a terminating gateway that names
  /// it remains.
  mutating func releaseVirtualIP(of service: ServiceKey) {
    let instances = assignsLikeConsul ? Schemas.ServiceIndex.name : Schemas.ServiceIndex.connect
    guard hasAddress(service), service.peer.isEmpty || assignsLikeConsul, !hasInstances(service, in: instances),
      !isConfigured(service.name), !isLinked(service.name),
      let row = tables.virtualIPs.remove(tables.addressKey(service.name, peer: service.peer), owner: owner)
    else { return }
    addressesChanged(of: service, at: index)
    if service.peer.isEmpty { releasePortAddresses(of: service.name, except: []) }
    // Consul remembers only the address that was released last.
    if assignsLikeConsul { takeReleasedAddresses() }
    giveBack(row.value.ip)
  }

  /// Forgets the released addresses, and returns them in ascending order.
  @discardableResult private mutating func takeReleasedAddresses() -> [Row<FreeVirtualIP>] {
    Array(tables.freeVirtualIPs.remove(prefix: Schemas.returnedAddress, owner: owner).values)
  }

  private func hasAddress(_ service: ServiceKey) -> Bool {
    tables.virtualIPs[tables.addressKey(service.name, peer: service.peer)] != nil
  }

  /// - Parameter place: one of `Schemas.ServiceIndex`.
  private func hasInstances(_ service: ServiceKey, in place: Int) -> Bool {
    tables.services.index(place).identity(prefix: service.prefix) != nil
  }

  private func isConfigured(_ name: String) -> Bool {
    ConfigEntryKind.allCases.contains { holdsAddress($0, name) && tables.configEntry($0, name) != nil }
  }

  /// Whether a terminating gateway names the service.
  private func isLinked(_ name: String) -> Bool {
    tables.isMentioned(name, as: .service(.terminatingGateway))
      || tables.linkedEntries(TerminatingGateway.self).contains { gateway in
        gateway.services.contains {
          $0.name.isSameName(as: name) && $0.target(from: gateway.scope).covers(ServiceName(name, in: scope))
        }
      }
  }

  /// Removes the virtual IPs of a namespace that is being deleted. They are not reused, since callers may still have
  /// them.
  mutating func removeVirtualIPs(limit: inout Int) {
    let prefix = Key.of(ServiceVirtualIP.origin("", scope), closed: true)
    for row in Array(tables.virtualIPs.rows.values(prefix: prefix).prefix(limit)) {
      tables.virtualIPs.remove(row: row, owner: owner)
      limit -= 1
    }
  }

  mutating func addressesChanged(of service: ServiceKey, at index: UInt64) {
    bumpIndex(IndexName.virtualIPs, to: index)
    if !service.peer.isEmpty { bumpIndex(IndexName.importedVirtualIPs, to: index) }
    notifyWatchers(of: .virtualIPs(service))
  }

  // MARK: Manual virtual IPs and snapshots

  /// Sets the manual virtual IPs of a service and removes them from all others.
  mutating func setManualAddresses(_ request: ServiceVirtualIP) -> ManualAddressOutcome {
    var outcome = ManualAddressOutcome()
    let name = request.service.normalized
    let key = tables.addressKey(name.serviceName.name, peer: name.peer)
    guard var own = tables.virtualIPs[key]?.value else { return outcome }
    outcome.isFound = true
    let given = Set(request.manualIPs)
    for row in Array(tables.virtualIPs.rows.values) where !given.isDisjoint(with: row.value.manualIPs) {
      var other = row.value
      if other.key == key { continue }
      other.manualIPs.removeAll { given.contains($0) }
      other.modifyIndex = index
      within(other.service.serviceName.scope) { $0.restore(other) }
      outcome.losers.append(other.service)
    }
    if own.manualIPs != request.manualIPs {
      own.manualIPs = request.manualIPs
      own.modifyIndex = index
      restore(own)
    }
    return outcome
  }

  /// Stores an assignment unchanged.
  mutating func restore(_ row: ServiceVirtualIP) {
    var row = row
    row.service = row.service.normalized
    tables.virtualIPs.put(Row(row), owner: owner)
    // A snapshot stores the rows of all namespaces together, but the indexes of each namespace separately.
    guard row.service.serviceName.scope == scope else { return }
    addressesChanged(of: ServiceKey(row.service.serviceName.name, peer: row.service.peer), at: row.modifyIndex)
    if !row.portName.isEmpty { bumpIndex(IndexName.portVirtualIPs, to: row.modifyIndex) }
  }

  mutating func restore(_ row: FreeVirtualIP) { tables.freeVirtualIPs.put(Row(row), owner: owner) }
}

extension StateSnapshot {
  /// The assigned and the manual virtual IPs of a local service.
  package func virtualIPs(of service: String) -> QueryResult<(assigned: [String], manual: [String])?> {
    let row = tables.virtualIPs[tables.addressKey(service)]
    return QueryResult(
      index: tables.index(of: IndexName.virtualIPs),
      value: row.flatMap { row in
        row.value.address == nil ? nil : (assigned: row.value.addresses, manual: row.value.manualIPs)
      }, watch: [.virtualIPs(ServiceKey(service))])
  }

  /// The assigned virtual IP of a service, if any.
  package func virtualIP(of service: String, peer: String = "") -> QueryResult<String?> {
    let row = tables.virtualIPs[tables.addressKey(service, peer: peer)]
    return QueryResult(
      index: tables.index(of: IndexName.virtualIPs),
      value: row?.value.address, watch: [.virtualIPs(ServiceKey(service, peer: peer))])
  }
}
