import Model
import ProconsulKernel
import ProconsulStore

extension StateTransaction {
  func serviceEntry(_ id: String, node: NodeKey) -> ServiceEntry? { tables.services[node.bytes(of: id)] }

  /// Stores a service instance unless it is unchanged. Its node must exist.
  mutating func put(_ service: NodeService, node: NodeKey) {
    var service = service
    // Only relevant to the agent that registered it.
    service.locallyRegisteredAsSidecar = false
    service.scope = scope
    if !follows(.uncheckedWeights) { service.weights = service.weights?.orDefault ?? Weights() }
    assignVirtualIP(to: &service)
    if let old = serviceEntry(service.id, node: node)?.service.value {
      service.createIndex = old.createIndex
      service.modifyIndex = old.modifyIndex
      if service == old { return }
    } else {
      service.createIndex = index
    }
    service.modifyIndex = index
    store(service, node: node)
  }

  /// Stores an instance unchanged, with its own indexes.
  mutating func store(_ service: NodeService, node: NodeKey) {
    let old = serviceEntry(service.id, node: node)
    let entry = ServiceEntry(nodeName: node.name, service: Row(service), checks: old?.checks ?? [])
    tables.services.put(entry, owner: owner)
    if old == nil, countsInstances(on: node) { countUsage { $0.instances += 1 } }
    beginPresence(on: node)
    report(.instance(of: node, old: old?.service, new: entry.service))
    if let old {
      updateNames(old, replacedBy: entry)
      gatewaysChanged(old)
    }
    addKindNames(entry)
    serviceChanged(entry)
    nodeChanged(node)
  }

  mutating func removeService(_ id: String, node: NodeKey) {
    guard let entry = serviceEntry(id, node: node) else { return }
    for check in entry.checks { removeCheck(check.value.checkID, node: node) }
    tables.services.remove(node.bytes(of: id), owner: owner)
    report(.instance(of: node, old: entry.service, new: nil))
    bumpIndex(IndexName.checks, of: node.peer)
    serviceChanged(entry)
    nodeChanged(node)
    updateNames(entry, replacedBy: nil)
    releaseVirtualIP(afterRemoving: entry)
    if countsInstances(on: node) { countUsage { $0.instances -= 1 } }
    updatePresence(on: node)
  }

  /// Whether instances on the node count as this namespace's usage. A partition is responsible for what it imports, but
  /// a namespace has no control over what a peer exports under its name.
  private func countsInstances(on node: NodeKey) -> Bool { scope.isDefaultNamespace || node.peer.isEmpty }

  private mutating func serviceChanged(_ entry: ServiceEntry) {
    let service = entry.serviceKey
    bumpIndex(IndexName.services, of: service.peer)
    notifyWatchers(of: .services(peer: service.peer))
    notifyWatchers(of: .instances(service))
    healthChanged(entry)
    gatewaysChanged(entry)
  }

  /// Updates names and kinds after an instance was removed or replaced by `new`: it may have been the last one with its name or
  /// kind.
  private mutating func updateNames(_ old: ServiceEntry, replacedBy new: ServiceEntry?) {
    let service = old.serviceKey
    if new?.serviceKey != service {
      notifyWatchers(of: .instances(service))
      if tables.services.index(Schemas.ServiceIndex.name).identity(prefix: service.prefix) == nil {
        removeIndex(IndexName.service(service))
        bumpIndex(IndexName.of(service.peer, IndexName.serviceExtinction))
      } else {
        bumpIndex(IndexName.service(service))
      }
    }
    if let destination = old.connectDestination, destination != new?.connectDestination {
      bumpIndex(IndexName.of(service.peer, IndexName.meshDeparture))
      notifyWatchers(of: .connect(destination))
      releaseVirtualIP(afterLeavingMesh: destination)
    }
    let kept = new.map { $0.kindNames.map { Key.of($0.kind, $0.name) } } ?? []
    for kindName in old.kindNames where !kept.contains(.of(kindName.kind, kindName.name)) { forget(kindName) }
  }

  private mutating func addKindNames(_ entry: ServiceEntry) {
    for kindName in entry.kindNames where tables.kindNames[.of(kindName.kind, kindName.name)] == nil {
      tables.kindNames.put(kindName, owner: owner)
      bumpIndex(IndexName.kindNames(kindName.kind))
    }
  }

  private mutating func forget(_ kindName: KindName) {
    let isConnect = kindName.kind == KindOf.connectEnabled
    let place = isConnect ? Schemas.ServiceIndex.connect : Schemas.ServiceIndex.name
    let instances = tables.services.index(place).values(prefix: ServiceKey(kindName.name).prefix)
    if instances.contains(where: { isConnect || KindOf.name($0.service.value.kind) == kindName.kind }) { return }
    if tables.kindNames.remove(.of(kindName.kind, kindName.name), owner: owner) != nil {
      bumpIndex(IndexName.kindNames(kindName.kind))
    }
  }
}

extension ServiceEntry {
  /// The service names that this instance defines, by kind. Imported instances define none.
  var kindNames: [KindName] {
    guard service.value.peerName.isEmpty else { return [] }
    let own = KindName(kind: KindOf.name(service.value.kind), name: service.value.service)
    guard let destination = service.value.connectDestination else { return [own] }
    return [own, KindName(kind: KindOf.connectEnabled, name: destination)]
  }
}
