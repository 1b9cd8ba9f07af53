package import Model
package import ProconsulStore

// Peers export services with their nodes and checks. Imported objects are stored in the same tables as local ones, under the
// name of the peer; the peer of local objects is "".

/// A node's name and the peer that it was imported from. Ignores case.
package struct NodeKey: Hashable, Sendable {
  package let name: String
  package let peer: String

  package init(_ name: String, peer: String = "") {
    self.name = name.folded
    self.peer = peer.folded
  }

  package var bytes: Key { .of(peer, name) }
  /// The key of a service instance or check on the node.
  package func bytes(of id: String) -> Key { .of(peer, name, id) }
  /// The common prefix of the keys of everything on the node.
  package var prefix: Key { .of(peer, name, closed: true) }
}

/// A service's name and the peer that it was imported from. Ignores case.
package struct ServiceKey: Hashable, Sendable {
  package let name: String
  package let peer: String

  package init(_ name: String, peer: String = "") {
    self.name = name.folded
    self.peer = peer.folded
  }

  /// The common prefix of the keys of its instances.
  var prefix: Key { .of(peer, name, closed: true) }
}

extension Node {
  package var key: NodeKey { NodeKey(node, peer: peerName) }
}

extension HealthCheck {
  /// The node of the check.
  var nodeKey: NodeKey { NodeKey(node, peer: peerName) }
}
