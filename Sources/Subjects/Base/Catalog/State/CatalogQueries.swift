package import Model
package import ProconsulStore

/// Catalog queries return the objects of this cluster or, with `peer`, those imported from that peer. Each has its own indexes,
/// so changes of one do not wake queries of the other.
extension StateSnapshot {
  // MARK: Nodes

  /// The node with this name.
  package func node(named name: String, peer: String = "") -> Row<Node>? { tables.nodes[.of(peer, name)]?.node }

  /// The node with this id.
  package func node(id: String, peer: String = "") -> Row<Node>? {
    id.isEmpty ? nil : tables.nodes.index(Schemas.NodeIndex.id).value(.of(peer, id))?.node
  }

  /// The first node, by name, with this IP address; if there is none, the service instances with this address.
  package func owners(ofAddress address: String, peer: String = "") -> QueryResult<AddressOwners> {
    var owners = AddressOwners()
    if let key = Key.ofAddress(address).map({ $0 + Key.of(peer, closed: true) }) {
      owners.node = tables.nodes.index(Schemas.NodeIndex.address).values(prefix: key).first { _ in true }?.node
      if owners.node == nil {
        owners.services = tables.services.index(Schemas.ServiceIndex.address).values(prefix: key).map(\.service)
      }
    }
    return ofNodes(peer, owners)
  }

  /// A service instance by node and id.
  package func service(_ id: String, node: String, peer: String = "") -> Row<NodeService>? {
    tables.services[.of(peer, node, id)]?.service
  }

  /// A check by node and id.
  package func check(_ id: String, node: String, peer: String = "") -> Row<HealthCheck>? {
    tables.checks[.of(peer, node, id)]
  }

  /// All nodes, sorted by name.
  package func nodes(peer: String = "") -> QueryResult<[Row<Node>]> {
    ofNodes(peer, tables.nodes.rows.values(prefix: .of(peer, closed: true)).map(\.node))
  }

  /// A result that depends on all nodes.
  func ofNodes<Value>(_ peer: String, _ value: Value) -> QueryResult<Value> {
    QueryResult(
      index: tables.index(of: IndexName.of(peer, IndexName.nodes)), value: value, watch: [.nodes(peer: peer.folded)])
  }

  /// A node and its services, sorted by id.
  ///
  /// - Parameter name: the name or the id of the node, or a unique prefix of the id.
  package func nodeServices(_ name: String, peer: String = "") -> QueryResult<NodeServices?> {
    let (entry, watch) = findNode(NodeKey(name, peer: peer))
    guard let entry else {
      let name = IndexName.of(peer, IndexName.nodeExtinction)
      return QueryResult(
        index: tables.partitionIndex(of: name), value: nil,
        watch: scope.isDefaultNamespace ? watch : watch.map { $0.in(scope.defaultNamespace) })
    }
    let services = tables.services.rows.values(prefix: entry.key.prefix).map(\.service)
    var result = QueryResult<NodeServices?>(
      index: tables.index(of: IndexName.node(entry.key)), value: NodeServices(node: entry.node, services: services),
      watch: watch)
    if !scope.isDefaultNamespace {
      // A namespace has a row for the node only while it has something on it.
      if result.index == 0 { result.index = tables.index(of: IndexName.of(peer, IndexName.nodeExtinction)) }
      result.index = max(result.index, entry.node.value.modifyIndex)
      result.watch += watch.map { $0.in(scope.defaultNamespace) }
    }
    return result
  }

  /// Shorter names are not treated as a prefix of an id.
  private static let shortestIDPrefix = 2

  func findNode(_ node: NodeKey) -> (NodeEntry?, watch: [WatchPoint]) {
    let index = WatchPoint.index(IndexName.node(node))
    if let entry = tables.nodes[node.bytes] { return (entry, [index]) }
    let mayBeID =
      node.name.utf8.count >= Self.shortestIDPrefix
      && node.name.utf8.allSatisfy { $0 == UInt8(ascii: "-") || Self.isHexadecimal($0) }
    guard mayBeID else { return (nil, [index]) }
    let found = tables.nodes.index(Schemas.NodeIndex.id).values(prefix: node.bytes).prefix(2).map { $0 }
    guard found.count == 1, let entry = found.first else { return (nil, [index, .nodes(peer: node.peer)]) }
    return (entry, [.index(IndexName.node(entry.key))])
  }

  private static func isHexadecimal(_ byte: UInt8) -> Bool {
    (0x30...0x39).contains(byte) || (0x61...0x66).contains(byte)
  }

  // MARK: Services

  /// The names of all services with their tags, sorted by name.
  package func services(peer: String = "") -> QueryResult<[ServiceSummary]> {
    // The row exists once there has been a service.
    let row = tables.index[exact: IndexName.of(peer, IndexName.services)]
    return QueryResult(
      index: row?.value ?? 0, value: row?.cached { summaries(peer) { _ in true } } ?? [],
      watch: [.services(peer: peer.folded)])
  }

  /// The names of the services on nodes with this metadata, with their tags.
  package func services(nodeMeta: StringMap, peer: String = "") -> QueryResult<[ServiceSummary]> {
    var selected: Set<String> = []
    for entry in tables.nodes.rows.values(prefix: .of(peer, closed: true))
    where entry.node.value.meta.contains(all: nodeMeta) {
      selected.insert(entry.name)
    }
    return QueryResult(
      index: catalogIndex(peer, checks: false), value: summaries(peer) { selected.contains($0.nodeName) },
      watch: [.services(peer: peer.folded), .nodes(peer: peer.folded)])
  }

  private func summaries(_ peer: String, _ isSelected: (ServiceEntry) -> Bool) -> [ServiceSummary] {
    var result: [(name: String, tags: [String])] = []
    // Instances are grouped by name, ignoring case; names that differ in case are separate within a group.
    var groupStart = 0
    var groupName = ""
    var known: Set<String> = []
    var lastTags: [String] = []
    for entry in tables.services.index(Schemas.ServiceIndex.name).values(prefix: .of(peer, closed: true))
    where isSelected(entry) {
      let name = entry.service.value.service
      let tags = entry.service.value.tags
      if name == result.last?.name {
        if tags == lastTags { continue }
      } else {
        if !name.isSameName(as: groupName) { groupStart = result.count }
        groupName = name
        if let place = result[groupStart...].firstIndex(where: { $0.name == name }) {
          result.append(result.remove(at: place))
        } else {
          result.append((name, []))
        }
        known = Set(result.last?.tags ?? [])
      }
      lastTags = tags
      for tag in tags where known.insert(tag).inserted { result[result.count - 1].tags.append(tag) }
    }
    return result.map { ServiceSummary(name: $0.name, tags: $0.tags) }
  }

  /// The instances of a service that have all `tags` (ignoring case), sorted by node and id. Without checks.
  package func serviceNodes(
    _ name: String, peer: String = "", tags: [String] = []
  ) -> QueryResult<[ServiceInstance]> {
    let service = ServiceKey(name, peer: peer)
    let entries = instances(of: service, Schemas.ServiceIndex.name)
    return QueryResult(
      index: serviceIndex(service, exists: !entries.isEmpty, checks: false),
      value: complete(entries.filter { $0.service.value.has(tags: tags) }, checks: false),
      watch: [.instances(service)])
  }

  /// The instances that provide a service in the mesh: its proxies, native instances and terminating gateways. Tags are
  /// ignored.
  package func connectServiceNodes(
    _ name: String, peer: String = "", tags: [String] = []
  ) -> QueryResult<[ServiceInstance]> {
    connectNodes(ServiceKey(name, peer: peer), checks: false)
  }

  func connectNodes(_ service: ServiceKey, checks: Bool) -> QueryResult<[ServiceInstance]> {
    let own = instances(of: service, Schemas.ServiceIndex.connect)
    let gateways = gatewayInstances(.terminatingGateway, leadingTo: service, checks: checks)
    return QueryResult(
      index: max(connectIndex(service, own, checks: checks), gateways.index),
      value: complete(own + gateways.value, checks: checks), watch: [.connect(service)] + gateways.watch)
  }

  package func instances(of service: ServiceKey, _ index: Int) -> [ServiceEntry] {
    Array(tables.services.index(index).values(prefix: service.prefix))
  }

  /// Adds the nodes to instances of one cluster. Instances of one node are usually adjacent.
  func complete(_ entries: some Sequence<ServiceEntry>, checks: Bool) -> [ServiceInstance] {
    var result: [ServiceInstance] = []
    result.reserveCapacity(entries.underestimatedCount)
    var node: NodeEntry?
    for entry in entries {
      if node?.name != entry.nodeName { node = tables.nodes[.of(entry.service.value.peerName, entry.nodeName)] }
      guard let node else { continue }
      let all = checks ? Self.joined(node.checks, entry.checks) : []
      result.append(ServiceInstance(node: node.node, service: entry.service, checks: all))
    }
    return result
  }

  /// Concatenates two lists, without a copy if either is empty.
  private static func joined(_ a: [Row<HealthCheck>], _ b: [Row<HealthCheck>]) -> [Row<HealthCheck>] {
    a.isEmpty ? b : b.isEmpty ? a : a + b
  }

  /// The sorted service names of a kind (`KindOf` or `ServiceKind`) in this cluster.
  package func serviceNames(kind: String) -> QueryResult<[String]> {
    let name = KindOf.name(kind)
    let names = tables.kindNames.rows.values(prefix: .of(name, closed: true)).map(\.name)
    let index = IndexName.kindNames(kind)
    return QueryResult(index: tables.index(of: index), value: names, watch: [.index(index)])
  }

  // MARK: Indexes

  /// The index of a result about one service.
  func serviceIndex(_ service: ServiceKey, exists: Bool, checks: Bool) -> UInt64 {
    if !exists {
      let extinction = tables.index(of: IndexName.of(service.peer, IndexName.serviceExtinction))
      if extinction > 0 { return extinction }
    }
    let own = tables.index(of: IndexName.service(service))
    return own > 0 ? own : catalogIndex(service.peer, checks: checks)
  }

  /// The index of a result about the mesh instances of a service, which may have other names. An instance that has left
  /// the result no longer contributes the index of its name, so departures have an index of their own.
  func connectIndex(_ service: ServiceKey, _ entries: [ServiceEntry], checks: Bool) -> UInt64 {
    let names = Set(entries.map(\.serviceKey))
    let present = names.map { serviceIndex($0, exists: true, checks: checks) }.max()
    let departure = tables.index(of: IndexName.of(service.peer, IndexName.meshDeparture))
    return max(present ?? serviceIndex(service, exists: false, checks: checks), departure)
  }

  /// The index of a result about all services.
  func catalogIndex(_ peer: String, checks: Bool) -> UInt64 {
    func index(_ name: String) -> UInt64 { tables.index(of: IndexName.of(peer, name)) }
    let services = max(index(IndexName.services), index(IndexName.nodes))
    return checks ? max(services, index(IndexName.checks)) : services
  }
}

extension NodeService {
  /// Whether the instance has all of these tags, ignoring case.
  func has(tags wanted: [String]) -> Bool {
    wanted.allSatisfy { wanted in tags.contains { $0.isSameName(as: wanted) } }
  }
}

/// The owners of an IP address.
package struct AddressOwners: Sendable, Equatable {
  package var node: Row<Node>?
  /// Only set if no node has the address.
  package var services: [Row<NodeService>] = []
}
