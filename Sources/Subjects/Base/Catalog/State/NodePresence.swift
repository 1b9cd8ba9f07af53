package import Model
package import ProconsulStore

/// Records that a non-default namespace has instances or sessions on a node.
///
/// Nodes and their own checks are stored once, in the default namespace, and read from all namespaces. These rows map a
/// change of a node to the namespaces that it affects. Snapshots do not contain them.
private final class NodePresence: Sendable {
  let node: NodeKey
  let scope: Scope

  init(_ node: NodeKey, _ scope: Scope) {
    self.node = node
    self.scope = scope
  }
}

extension Schemas {
  fileprivate static let nodePresences = TableKey<NodePresence>(primary: { $0.node.bytes(of: $0.scope.namespace) })
}

extension IndexName {
  /// The index of the last change to any node or node check. The other index rows would also reveal changes of the
  /// default namespace's services.
  static let sharedNodes = "shared-nodes"
}

extension Tables {
  /// Whether this namespace has anything on the node. For the default namespace, the node itself counts.
  package func isPresent(on node: NodeKey) -> Bool {
    scope.isDefaultNamespace || self[ofPartition: Schemas.nodePresences][node.bytes(of: scope.namespace)] != nil
  }

  /// The namespaces of this partition that have anything on the node.
  package func scopes(on node: NodeKey) -> [Scope] {
    [scope.defaultNamespace] + self[ofPartition: Schemas.nodePresences].rows.values(prefix: node.prefix).map(\.scope)
  }
}

extension StateTransaction {
  /// Repeats an operation of the default namespace in each other namespace that has something on the node.
  mutating func inNamespaces(on node: NodeKey, _ operation: (inout StateTransaction) -> Void) {
    guard tables.hasNamespaces, scope.isDefaultNamespace else { return }
    for presence in Array(tables[Schemas.nodePresences].rows.values(prefix: node.prefix)) {
      within(presence.scope, operation)
    }
  }

  /// Like `inNamespaces`, for a change of the node or of one of its own checks.
  mutating func share(_ change: RowChange, of node: NodeKey, _ operation: (inout StateTransaction) -> Void = { _ in }) {
    guard tables.hasNamespaces else { return }
    bumpIndex(IndexName.sharedNodes)
    inNamespaces(on: node) {
      $0.report(change)
      operation(&$0)
    }
  }

  /// Call this after an instance or a session on the node was stored or removed.
  mutating func updatePresence(on node: NodeKey) {
    if scope.isDefaultNamespace { return }
    let isPresent =
      tables.services.rows.identity(prefix: node.prefix) != nil
      || tables.sessions.index(Schemas.SessionIndex.node).identity(prefix: node.prefix) != nil
    guard isPresent != tables.isPresent(on: node) else { return }
    if isPresent { return beginPresence(on: node) }
    tables[ofPartition: Schemas.nodePresences].remove(node.bytes(of: scope.namespace), owner: owner)
    removeIndex(IndexName.node(node))
    bumpIndex(IndexName.of(node.peer, IndexName.nodeExtinction))
    guard let entry = nodeEntry(node) else { return }
    for check in entry.checks { report(.check(old: check, new: nil)) }
    report(.node(old: entry.node, new: nil))
  }

  /// Call this before an instance is reported, so that the namespace's change feed lists the node first.
  mutating func beginPresence(on node: NodeKey) {
    guard !tables.isPresent(on: node), let entry = nodeEntry(node) else { return }
    tables[ofPartition: Schemas.nodePresences].put(NodePresence(node, scope), owner: owner)
    report(.node(old: nil, new: entry.node))
    for check in entry.checks { report(.check(old: nil, new: check)) }
  }

  /// A check of the node itself.
  func nodeCheck(_ id: String, node: NodeKey) -> Row<HealthCheck>? {
    nodeEntry(node)?.checks.first { $0.value.checkID.isSameName(as: id) }
  }
}

extension StateSnapshot {
  /// Makes a result of this namespace also depend on all nodes and their checks.
  func followingNodes<Value>(_ result: QueryResult<Value>) -> QueryResult<Value> {
    if scope.isDefaultNamespace { return result }
    return QueryResult(
      index: max(result.index, tables.partitionIndex(of: IndexName.sharedNodes)), value: result.value,
      watch: result.watch + [.index(IndexName.sharedNodes).in(scope.defaultNamespace)])
  }

  /// Adds node checks to this namespace's checks, ordered by node and ID.
  ///
  /// - Parameter lookup: finds checks in one namespace.
  func withNodeChecks(_ lookup: (StateSnapshot) -> QueryResult<[Row<HealthCheck>]>) -> QueryResult<[Row<HealthCheck>]> {
    if scope.isDefaultNamespace { return lookup(self) }
    let ofNodes = lookup(self.in(scope.defaultNamespace)).value.filter(\.value.serviceID.isEmpty)
    return followingNodes(lookup(self)).map { own in
      (ofNodes + own).map { (key: $0.value.nodeKey.bytes(of: $0.value.checkID), row: $0) }.sorted {
        $0.key.lexicographicallyPrecedes($1.key)
      }.map(\.row)
    }
  }
}
