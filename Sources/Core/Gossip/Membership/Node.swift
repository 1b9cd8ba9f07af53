import Basics
import Model

/// What this node knows about a node, including itself.
struct Node: Sendable, Equatable {
  let name: String
  var address: NodeAddress
  /// Tags, encoded.
  var meta: [UInt8] = []
  var versions = ProtocolVersions.none
  /// Only the node itself increases it.
  var incarnation: UInt32 = 0
  var state = NodeState.dead
  var changedAt: GossipInstant

  var remote: RemoteNode {
    var node = RemoteNode()
    node.name = name
    node.address = .init(address.ip.bytes)
    node.port = address.port
    node.meta = .init(meta)
    node.incarnation = incarnation
    node.state = state.rawValue
    node.versions = .init(versions.bytes)
    return node
  }

  var aliveMessage: Alive {
    var alive = Alive()
    alive.incarnation = incarnation
    alive.node = name
    alive.address = .init(address.ip.bytes)
    alive.port = address.port
    alive.meta = .init(meta)
    alive.versions = .init(versions.bytes)
    return alive
  }
}

extension RemoteNode {
  init(_ message: Alive) {
    self.init()
    name = message.node
    address = message.address
    port = message.port
    meta = message.meta
    incarnation = message.incarnation
    state = NodeState.alive.rawValue
    versions = message.versions
  }
}
