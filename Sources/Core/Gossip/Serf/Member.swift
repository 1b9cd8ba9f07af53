import Basics
import Model

/// The status of a member.
package enum MemberStatus: Int, Sendable, CustomStringConvertible {
  case none = 0
  case alive = 1
  case leaving = 2
  case left = 3
  case failed = 4

  package var description: String {
    switch self {
    case .none: "none"
    case .alive: "alive"
    case .leaving: "leaving"
    case .left: "left"
    case .failed: "failed"
    }
  }
}

/// A member of a pool.
package struct Member: Sendable, Equatable {
  package var name: String
  package var address: NodeAddress
  package var tags: [String: String]
  package var status: MemberStatus
  package var versions: ProtocolVersions
  /// Encoded size of the tags in bytes.
  var metaCount = 0

  init(_ node: Node, status: MemberStatus) {
    name = node.name
    address = node.address
    tags = Tags.decode(node.meta)
    self.status = status
    versions = node.versions
    metaCount = node.meta.count
  }

  /// The member described by an alive message, before it is accepted.
  init(_ message: Alive, address: NodeAddress) {
    name = message.node
    self.address = address
    tags = Tags.decode(message.meta.bytes)
    status = .none
    versions = ProtocolVersions(bytes: message.versions.bytes)
    metaCount = message.meta.count
  }

  /// The member described by a push/pull; nil if its address is invalid.
  init?(_ node: RemoteNode, defaultPort: UInt16) {
    guard let ip = IPAddress(bytes: node.address.bytes) else { return nil }
    name = node.name
    address = NodeAddress(ip, node.port == 0 ? defaultPort : node.port)
    tags = Tags.decode(node.meta.bytes)
    status =
      switch NodeState(rawValue: node.state) {
      case .left: .left
      case .dead: .failed
      default: .none
      }
    versions = ProtocolVersions(bytes: node.versions.bytes)
    metaCount = node.meta.count
  }

  var record: MemberRecord {
    var record = MemberRecord()
    record.name = name
    record.address = Bytes(address.ip.bytes)
    record.port = address.port
    record.tags = tags
    record.status = status.rawValue
    record.protocolMinimum = versions.minimum
    record.protocolMaximum = versions.maximum
    record.protocolCurrent = versions.current
    record.delegateMinimum = versions.delegateMinimum
    record.delegateMaximum = versions.delegateMaximum
    record.delegateCurrent = versions.delegateCurrent
    return record
  }
}
