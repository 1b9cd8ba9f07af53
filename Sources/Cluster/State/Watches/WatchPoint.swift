import Model

/// A part of the state that can be watched. Names of peers, statuses and session ids are folded (lower case).
package enum WatchPoint: Hashable, Sendable {
  /// A row of the index table, such as `peer.~:service.web`.
  case index(String)
  /// One key of the key-value store.
  case key(String)
  /// All keys with this prefix.
  case keyPrefix(String)
  /// All nodes, service instances or checks imported from a peer, or the local ones if it is "".
  case nodes(peer: String)
  case services(peer: String)
  case checks(peer: String)
  case sessions, coordinates
  case preparedQueries
  case preparedQuery(String)
  /// All config entries of a kind.
  case configEntries(ConfigEntryKind)
  case configEntry(ConfigEntryKind, String)
  case session(String)
  case nodeSessions(NodeKey)
  /// The checks of a node and of its services.
  case nodeChecks(NodeKey)
  /// The checks with a status.
  case checkStatus(String, peer: String)
  /// The instances of a service with their nodes, but without checks.
  case instances(ServiceKey)
  /// The instances that provide a service in the mesh.
  case connect(ServiceKey)
  case nodeCoordinates(NodeKey)
}

extension WatchPoint {
  /// Whether this part may differ between two versions. May return true for equal parts, never false for different ones.
  func differs(_ a: Tables, _ b: Tables) -> Bool {
    switch self {
    case .index(let name): a.index(of: name) != b.index(of: name)
    case .key(let key): a.kv[exact: key] !== b.kv[exact: key]
    case .keyPrefix(let prefix): Self.differs(a.kv.rows, b.kv.rows, .exact(prefix))
    case .nodes(let peer): Self.differs(a.nodes.rows, b.nodes.rows, .of(peer, closed: true))
    case .services(let peer): Self.differs(a.services.rows, b.services.rows, .of(peer, closed: true))
    // Passing checks are not indexed.
    case .checks(let peer), .checkStatus(CheckStatus.passing.rawValue, let peer):
      Self.differs(a.checks.rows, b.checks.rows, .of(peer, closed: true))
    case .sessions: a.sessions.rows.root !== b.sessions.rows.root
    case .coordinates: a.coordinates.rows.root !== b.coordinates.rows.root
    case .preparedQueries: a.preparedQueries.rows.root !== b.preparedQueries.rows.root
    case .preparedQuery(let id): a.preparedQueries[.of(id)] !== b.preparedQueries[.of(id)]
    case .configEntries(let kind):
      Self.differs(a.configEntries.rows, b.configEntries.rows, .of(kind.rawValue, closed: true))
    case .configEntry(let kind, let name):
      a.configEntries[.of(kind.rawValue, name)] !== b.configEntries[.of(kind.rawValue, name)]
    case .session(let id): a.sessions[.of(id)] !== b.sessions[.of(id)]
    case .nodeSessions(let node):
      Self.differs(
        a.sessions.index(Schemas.SessionIndex.node), b.sessions.index(Schemas.SessionIndex.node),
        node.prefix)
    case .nodeChecks(let node): Self.differs(a.checks.rows, b.checks.rows, node.prefix)
    case .checkStatus(let status, let peer):
      Self.differs(
        a.checks.index(Schemas.CheckIndex.status), b.checks.index(Schemas.CheckIndex.status),
        .of(peer, status, closed: true))
    case .instances(let service): Self.instancesDiffer(a, b, Schemas.ServiceIndex.name, service)
    case .connect(let service): Self.instancesDiffer(a, b, Schemas.ServiceIndex.connect, service)
    case .nodeCoordinates(let node): Self.differs(a.coordinates.rows, b.coordinates.rows, node.prefix)
    }
  }

  /// Results include the nodes of instances, which are not part of the instances' indexes.
  private static func instancesDiffer(_ a: Tables, _ b: Tables, _ index: Int, _ service: ServiceKey) -> Bool {
    let instances = b.services.index(index)
    if differs(a.services.index(index), instances, service.prefix) { return true }
    return instances.values(prefix: service.prefix).contains { instance in
      let node = Key.of(service.peer, instance.nodeName)
      return a.nodes[node] !== b.nodes[node]
    }
  }

  private static func differs<Value>(_ a: RadixTree<Value>, _ b: RadixTree<Value>, _ prefix: Key) -> Bool {
    a.identity(prefix: prefix) != b.identity(prefix: prefix)
  }
}

/// A change recorded by a transaction.
enum Change: Sendable {
  case point(WatchPoint)
  /// One key, which also notifies watches of its prefixes.
  case key(String)
  /// The removal of all keys with this prefix.
  case keyTree(prefix: String, removed: RadixTree<Row<KVEntry>>)
  /// The whole state was replaced.
  case everything
}
