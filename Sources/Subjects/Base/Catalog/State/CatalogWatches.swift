import Model
package import ProconsulStore

/// Names of peers and statuses must be folded (lower case).
extension WatchPoint {
  /// All nodes, service instances or checks imported from a peer, or the local ones if it is "".
  package static func nodes(peer: String) -> Self { .part(nodesTopic, scope: peer) }
  package static func services(peer: String) -> Self { .part(servicesTopic, scope: peer) }
  package static func checks(peer: String) -> Self { .part(checksTopic, scope: peer) }
  /// The checks of a node and of its services.
  package static func nodeChecks(_ node: NodeKey) -> Self { .part(nodeChecksTopic, name: node.name, scope: node.peer) }
  /// The checks with a status.
  package static func checkStatus(_ status: String, peer: String) -> Self {
    .part(statusTopic, name: status, scope: peer)
  }
  /// The instances of a service with their nodes, but without checks.
  package static func instances(_ service: ServiceKey) -> Self {
    .part(instancesTopic, name: service.name, scope: service.peer)
  }
  /// The instances that provide a service in the mesh.
  package static func connect(_ service: ServiceKey) -> Self {
    .part(connectTopic, name: service.name, scope: service.peer)
  }

  private static let nodesTopic = WatchTopic { old, new, _, peer in
    old.nodes.rows.differs(from: new.nodes.rows, below: .of(peer, closed: true))
  }
  private static let servicesTopic = WatchTopic { old, new, _, peer in
    old.services.rows.differs(from: new.services.rows, below: .of(peer, closed: true))
  }
  private static let checksTopic = WatchTopic { old, new, _, peer in
    old.checks.rows.differs(from: new.checks.rows, below: .of(peer, closed: true))
  }
  private static let nodeChecksTopic = WatchTopic { old, new, node, peer in
    old.checks.rows.differs(from: new.checks.rows, below: NodeKey(node, peer: peer).prefix)
  }
  private static let statusTopic = WatchTopic { old, new, status, peer in
    // Passing checks are not indexed.
    if status == CheckStatus.passing.rawValue {
      return old.checks.rows.differs(from: new.checks.rows, below: .of(peer, closed: true))
    }
    let index = Schemas.CheckIndex.status
    return old.checks.index(index).differs(from: new.checks.index(index), below: .of(peer, status, closed: true))
  }
  private static let instancesTopic = WatchTopic { old, new, name, peer in
    instancesDiffer(old, new, Schemas.ServiceIndex.name, ServiceKey(name, peer: peer))
  }
  private static let connectTopic = WatchTopic { old, new, name, peer in
    instancesDiffer(old, new, Schemas.ServiceIndex.connect, ServiceKey(name, peer: peer))
  }

  /// Results include the nodes of instances, which are not part of the instances' indexes.
  private static func instancesDiffer(_ old: Tables, _ new: Tables, _ index: Int, _ service: ServiceKey) -> Bool {
    let instances = new.services.index(index)
    if old.services.index(index).differs(from: instances, below: service.prefix) { return true }
    return instances.values(prefix: service.prefix).contains { instance in
      let node = Key.of(service.peer, instance.nodeName)
      return old.nodes[node] !== new.nodes[node]
    }
  }
}
