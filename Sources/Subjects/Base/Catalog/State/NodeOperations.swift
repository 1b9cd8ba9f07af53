import ProconsulSystem
import Model
import ProconsulStore

extension StateTransaction {
  func nodeEntry(_ node: NodeKey) -> NodeEntry? { tables.nodes[node.bytes] }

  func nodeEntry(withIDOf node: Node) -> NodeEntry? {
    node.id.isEmpty ? nil : tables.nodes.index(Schemas.NodeIndex.id).value(.of(node.peerName, node.id))
  }

  /// The stored node with the id of `node` but another name.
  func renamedNode(_ node: Node) -> NodeEntry? {
    guard let entry = nodeEntry(withIDOf: node), entry.name != node.node.folded else { return nil }
    return entry
  }

  /// Prevents a node from taking the name of another one, unless that one seems to be gone: its `serfHealth` check is critical
  /// or missing. A new node may take the name of a node without an id; a renamed node may not.
  func checkIdentity(of node: Node) throws(StateError) {
    guard !node.id.isEmpty else { return }
    let isKnown = nodeEntry(withIDOf: node) != nil
    if isKnown, renamedNode(node) == nil { return }
    guard let other = nodeEntry(node.key), !other.node.value.id.isSameName(as: node.id) else { return }
    let agent = tables[ofPartition: Schemas.checks][node.key.bytes(of: CheckID.serfHealth)]?.value.status
    if agent == nil || agent == CheckStatus.critical.rawValue { return }
    if other.node.value.id.isEmpty, !isKnown { return }
    throw .nodeNameTaken(
      id: node.id, address: node.address, name: node.node, by: other.node.value, renaming: isKnown)
  }

  /// Stores a node with a verified identity. Renaming a node removes its services and checks.
  mutating func put(_ node: Node) {
    guard scope.isDefaultNamespace else { return within(scope.defaultNamespace) { $0.put(node) } }
    var node = node
    node.partition = scope.partitionOrEmpty
    var before = nodeEntry(node.key)?.node.value
    if let renamed = renamedNode(node) {
      removeNode(renamed.key)
      before = renamed.node.value
    }
    node.createIndex = before?.createIndex ?? index
    node.modifyIndex = index
    if let before, node.isSame(as: before) { return }
    store(node)
  }

  /// Stores a node unchanged, with its own indexes.
  mutating func store(_ node: Node) {
    let key = node.key
    let old = nodeEntry(key)
    let row = Row(node)
    tables.nodes.put(NodeEntry(name: key.name, node: row, checks: old?.checks ?? []), owner: owner)
    report(.node(old: old?.node, new: row))
    nodeWasStored(key)
    share(.node(old: old?.node, new: row), of: key) { $0.nodeWasStored(key) }
  }

  private mutating func nodeWasStored(_ key: NodeKey) {
    nodeChanged(key)
    notifyWatchers(of: .nodes(peer: key.peer))
    servicesChanged(of: key)
    for entry in tables.services.rows.values(prefix: key.prefix) { notifyWatchers(of: .instances(entry.serviceKey)) }
  }

  mutating func removeNode(_ node: NodeKey) {
    guard scope.isDefaultNamespace else { return within(scope.defaultNamespace) { $0.removeNode(node) } }
    guard nodeEntry(node) != nil else { return }
    inNamespaces(on: node) {
      $0.removeServices(of: node)
      $0.destroySessions(ofNode: node)
    }
    removeServices(of: node)
    for check in Array(tables.checks.rows.values(prefix: node.prefix)) { removeCheck(check.value.checkID, node: node) }
    removeCoordinates(of: node)
    destroySessions(ofNode: node)
    checkInvariant(
      !tables.services.rows.values(prefix: node.prefix).contains { _ in true }, "no instance outlives its node")
    let removed = tables.nodes.remove(node.bytes, owner: owner)
    report(.node(old: removed?.node, new: nil))
    share(.node(old: removed?.node, new: nil), of: node)
    notifyWatchers(of: .nodes(peer: node.peer))
    bumpIndex(IndexName.nodes, of: node.peer)
    removeIndex(IndexName.node(node))
    bumpIndex(IndexName.of(node.peer, IndexName.nodeExtinction))
  }

  private mutating func removeServices(of node: NodeKey) {
    for service in Array(tables.services.rows.values(prefix: node.prefix)) {
      removeService(service.service.value.id, node: node)
    }
  }

  mutating func nodeChanged(_ node: NodeKey) {
    bumpIndex(IndexName.nodes, of: node.peer)
    bumpIndex(IndexName.node(node))
  }

  /// Bumps the indexes of all services of a node, since health queries include the node and its checks.
  mutating func servicesChanged(of node: NodeKey) {
    // Once per command: services registered later bump their own indexes.
    let prefix = node.prefix
    if let last = lastBump, last.key == prefix, last.index == index { return }
    lastBump = (prefix, index)
    for entry in tables.services.rows.values(prefix: prefix) { healthChanged(entry) }
  }

  /// Bumps the indexes of queries that return an instance with its checks.
  mutating func healthChanged(_ entry: ServiceEntry) {
    let service = entry.serviceKey
    bumpIndex(IndexName.service(service))
    bumpIndex(IndexName.kind(entry.service.value.kind), of: service.peer)
    if let destination = entry.connectDestination { notifyWatchers(of: .connect(destination)) }
  }
}

extension Node {
  /// Whether registering this node would change nothing. Ignores the case of the name.
  func isSame(as other: Node) -> Bool {
    var a = self
    a.createIndex = other.createIndex
    a.modifyIndex = other.modifyIndex
    if a.node.isSameName(as: other.node) { a.node = other.node }
    return a == other
  }
}
