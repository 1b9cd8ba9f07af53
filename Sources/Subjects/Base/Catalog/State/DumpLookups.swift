import ProconsulKernel
import Model
package import ProconsulStore

extension StateSnapshot {
  /// A result that depends on all nodes, services and checks.
  private func dump<Value>(_ peer: String, _ value: Value) -> QueryResult<Value> {
    let peer = peer.folded
    return QueryResult(
      index: catalogIndex(peer, checks: true), value: value,
      watch: [.nodes(peer: peer), .services(peer: peer), .checks(peer: peer)])
  }

  /// All nodes with their services and checks, sorted by name.
  package func nodeDetails(peer: String = "") -> QueryResult<[NodeDetails]> {
    followingNodes(dump(peer, tables.nodes.rows.values(prefix: .of(peer, closed: true)).map { details($0) }))
  }

  /// The details of the local nodes on which this namespace has instances.
  func detailsOfUsedNodes() -> QueryResult<[NodeDetails]> {
    let names = Set(tables.services.rows.values(prefix: .of("", closed: true)).map(\.nodeName))
    return dump("", names.sorted(by: bytewiseLess).compactMap { tables.nodes[.of("", $0)] }.map { details($0) })
  }

  /// One node with its services and checks.
  package func nodeDetails(_ name: String, peer: String = "") -> QueryResult<NodeDetails?> {
    let node = NodeKey(name, peer: peer)
    let (entry, watch) = findNode(node)
    return followingNodes(
      QueryResult(
        index: catalogIndex(peer, checks: true), value: entry.map { details($0) },
        watch: watch + [.nodeChecks(entry?.key ?? node)]))
  }

  private func details(_ entry: NodeEntry) -> NodeDetails {
    let prefix = entry.key.prefix
    return NodeDetails(
      node: entry.node, services: tables.services.rows.values(prefix: prefix).map(\.service),
      checks: (scope.isDefaultNamespace ? [] : entry.checks) + tables.checks.rows.values(prefix: prefix))
  }

  /// All instances with their checks, sorted by node and id; optionally of one kind (`ServiceKind`).
  package func serviceDump(kind: String? = nil, peer: String = "") -> QueryResult<[ServiceInstance]> {
    let entries: [ServiceEntry] =
      switch kind {
      case nil: Array(tables.services.rows.values(prefix: .of(peer, closed: true)))
      case ServiceKind.typical?, KindOf.typical?:
        tables.services.rows.values(prefix: .of(peer, closed: true)).filter { $0.service.value.kind.isEmpty }
      case let kind?:
        Array(tables.services.index(Schemas.ServiceIndex.kind).values(prefix: .of(peer, kind, closed: true)))
      }
    return dump(peer, complete(entries, checks: true))
  }

  /// Counts the objects of this cluster, in all partitions and namespaces.
  package func usage() -> UsageCounts {
    var counts = usageOfNamespace()
    counts.nodes = tables.partitions.reduce(0) { $0 + tables.in($1).nodes.ownCount }
    for scope in tables.allScopes where scope != self.scope {
      let other = self.in(scope).usageOfNamespace()
      for count in [\UsageCounts.services, \.serviceInstances, \.kvEntries, \.sessions] {
        counts[keyPath: count] += other[keyPath: count]
      }
      counts.instancesByKind.merge(other.instancesByKind, uniquingKeysWith: +)
    }
    return counts
  }

  private func usageOfNamespace() -> UsageCounts {
    var counts = UsageCounts()
    counts.serviceInstances = tables.services.ownCount
    counts.kvEntries = tables.kv.count
    counts.sessions = tables.sessions.count
    for kind in UsageCounts.meshKinds { counts.instancesByKind[kind] = 0 }
    let own = Key.of("", closed: true)
    for entry in tables.services.index(Schemas.ServiceIndex.kind).values(prefix: own) {
      counts.instancesByKind[entry.service.value.kind, default: 0] += 1
    }
    counts.instancesByKind[KindOf.typical] = counts.serviceInstances - counts.instancesByKind.values.reduce(0, +)
    for entry in tables.services.index(Schemas.ServiceIndex.connect).values(prefix: own)
    where entry.service.value.connect.value.native {
      counts.instancesByKind["connect-native", default: 0] += 1
    }
    // Every service name has its own row in the index table.
    counts.services = tables.index.rows.values(prefix: .exact(IndexName.service(ServiceKey(""))))
      .reduce(0) { count, _ in count + 1 }
    return counts
  }
}

extension Table {
  /// The number of local rows in a table whose keys start with the peer; imported rows follow them.
  fileprivate var ownCount: Int { count - rows.values(from: [1]).reduce(0) { count, _ in count + 1 } }
}
