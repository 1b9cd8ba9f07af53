package import Model

/// The first byte of every message (wire/gossip.md, "Message types").
enum MessageType: UInt8, Sendable {
  case ping = 0
  case indirectPing = 1
  case ack = 2
  case suspect = 3
  case alive = 4
  case dead = 5
  case pushPull = 6
  case compound = 7
  case user = 8
  case compress = 9
  case encrypt = 10
  case nack = 11
  case hasChecksum = 12
  case error = 13
  case hasLabel = 244
}

/// A probe.
package struct Ping: Record {
  package var sequence: UInt32 = 0
  /// The node to be probed; empty: any.
  package var node = ""
  package var sourceAddress = Bytes()
  package var sourcePort: UInt16 = 0
  package var sourceNode = ""

  package init() {}

  package init(
    sequence: UInt32, node: String = "", sourceAddress: Bytes = Bytes(), sourcePort: UInt16 = 0, sourceNode: String = ""
  ) {
    self.sequence = sequence
    self.node = node
    self.sourceAddress = sourceAddress
    self.sourcePort = sourcePort
    self.sourceNode = sourceNode
  }

  package static let schema = Schema<Ping>("ping") {
    $0.field("SeqNo", \.sequence)
    $0.field("Node", \.node)
    $0.field("SourceAddr", \.sourceAddress, .omitEmptyOnWire)
    $0.field("SourcePort", \.sourcePort, .omitEmptyOnWire)
    $0.field("SourceNode", \.sourceNode, .omitEmptyOnWire)
  }
}

/// A request to probe a node on behalf of the sender.
package struct IndirectPing: Record {
  package var sequence: UInt32 = 0
  package var target = Bytes()
  package var port: UInt16 = 0
  package var node = ""
  /// Whether the sender wants a nack if there is no ack.
  package var wantsNack = false
  package var sourceAddress = Bytes()
  package var sourcePort: UInt16 = 0
  package var sourceNode = ""

  package init() {}

  package init(
    sequence: UInt32, target: Bytes = Bytes(), port: UInt16 = 0, node: String = "", wantsNack: Bool = false,
    sourceAddress: Bytes = Bytes(), sourcePort: UInt16 = 0, sourceNode: String = ""
  ) {
    self.sequence = sequence
    self.target = target
    self.port = port
    self.node = node
    self.wantsNack = wantsNack
    self.sourceAddress = sourceAddress
    self.sourcePort = sourcePort
    self.sourceNode = sourceNode
  }

  package static let schema = Schema<IndirectPing>("indirectPing") {
    $0.field("SeqNo", \.sequence)
    $0.field("Target", \.target)
    $0.field("Port", \.port)
    $0.field("Node", \.node)
    $0.field("Nack", \.wantsNack)
    $0.field("SourceAddr", \.sourceAddress, .omitEmptyOnWire)
    $0.field("SourcePort", \.sourcePort, .omitEmptyOnWire)
    $0.field("SourceNode", \.sourceNode, .omitEmptyOnWire)
  }
}

package struct Ack: Record {
  package var sequence: UInt32 = 0
  /// The responder's network coordinate.
  package var payload = Bytes()

  package init() {}

  package init(sequence: UInt32, payload: Bytes = Bytes()) {
    self.sequence = sequence
    self.payload = payload
  }

  package static let schema = Schema<Ack>("ack") {
    $0.field("SeqNo", \.sequence)
    $0.field("Payload", \.payload)
  }
}

package struct Nack: Record {
  package var sequence: UInt32 = 0

  package init() {}

  package init(sequence: UInt32) {
    self.sequence = sequence
  }

  package static let schema = Schema<Nack>("nack") { $0.field("SeqNo", \.sequence) }
}

/// The content of suspect and dead messages.
package struct Accusation: Record {
  package var incarnation: UInt32 = 0
  package var node = ""
  /// The accusing node. A node that declares itself dead has left.
  package var from = ""

  package init() {}

  package init(incarnation: UInt32, node: String = "", from: String = "") {
    self.incarnation = incarnation
    self.node = node
    self.from = from
  }

  package static let schema = Schema<Accusation>("suspect") {
    $0.field("Incarnation", \.incarnation)
    $0.field("Node", \.node)
    $0.field("From", \.from)
  }
}

package struct Alive: Record {
  package var incarnation: UInt32 = 0
  package var node = ""
  package var address = Bytes()
  package var port: UInt16 = 0
  /// Tags, see `Tags`.
  package var meta = Bytes()
  /// See `ProtocolVersions`.
  package var versions = Bytes()

  package init() {}

  package init(
    incarnation: UInt32, node: String = "", address: Bytes = Bytes(), port: UInt16 = 0, meta: Bytes = Bytes(),
    versions: Bytes = Bytes()
  ) {
    self.incarnation = incarnation
    self.node = node
    self.address = address
    self.port = port
    self.meta = meta
    self.versions = versions
  }

  package static let schema = Schema<Alive>("alive") {
    $0.field("Incarnation", \.incarnation)
    $0.field("Node", \.node)
    $0.field("Addr", \.address)
    $0.field("Port", \.port)
    $0.field("Meta", \.meta)
    $0.field("Vsn", \.versions)
  }
}

/// A compressed message.
struct Compressed: Record {
  static let lzw: UInt8 = 0

  var algorithm = Compressed.lzw
  var content = Bytes()

  static let schema = Schema<Compressed>("compress") {
    $0.field("Algo", \.algorithm)
    $0.field("Buf", \.content)
  }
}

/// The header before the node states of a push/pull.
struct PushPullHeader: Record {
  var nodeCount = 0
  var userStateCount = 0
  var isJoin = false

  static let schema = Schema<PushPullHeader>("pushPullHeader") {
    $0.field("Nodes", \.nodeCount)
    $0.field("UserStateLen", \.userStateCount)
    $0.field("Join", \.isJoin)
  }
}

/// The state of a node in a push/pull.
package struct RemoteNode: Record {
  package var name = ""
  package var address = Bytes()
  package var port: UInt16 = 0
  package var meta = Bytes()
  package var incarnation: UInt32 = 0
  /// See `NodeState`.
  package var state = 0
  package var versions = Bytes()

  package init() {}

  package init(
    name: String, address: Bytes = Bytes(), port: UInt16 = 0, meta: Bytes = Bytes(), incarnation: UInt32 = 0,
    state: Int = 0, versions: Bytes = Bytes()
  ) {
    self.name = name
    self.address = address
    self.port = port
    self.meta = meta
    self.incarnation = incarnation
    self.state = state
    self.versions = versions
  }

  package static let schema = Schema<RemoteNode>("pushNodeState") {
    $0.field("Name", \.name)
    $0.field("Addr", \.address)
    $0.field("Port", \.port)
    $0.field("Meta", \.meta)
    $0.field("Incarnation", \.incarnation)
    $0.field("State", \.state)
    $0.field("Vsn", \.versions)
  }
}

/// The header before the bytes of a user message on a stream.
struct UserMessageHeader: Record {
  var count = 0

  static let schema = Schema<UserMessageHeader>("userMsgHeader") { $0.field("UserMsgLen", \.count) }
}

struct ErrorReply: Record {
  var error = ""

  static let schema = Schema<ErrorReply>("errResp") { $0.field("Error", \.error) }
}

extension Record {
  /// This record as a message.
  func message(_ type: MessageType) -> [UInt8] {
    var writer = MessagePackWriter()
    encode(&writer)
    return [type.rawValue] + writer.bytes
  }
}

/// A message in a packet.
package enum SwimMessage: Sendable, Equatable {
  case ping(Ping)
  case indirectPing(IndirectPing)
  case ack(Ack)
  case nack(Nack)
  case suspect(Accusation)
  case alive(Alive)
  case dead(Accusation)
  /// A message of the Serf layer.
  case user([UInt8])

  package var encoded: [UInt8] {
    switch self {
    case .ping(let ping): ping.message(.ping)
    case .indirectPing(let ping): ping.message(.indirectPing)
    case .ack(let ack): ack.message(.ack)
    case .nack(let nack): nack.message(.nack)
    case .suspect(let suspicion): suspicion.message(.suspect)
    case .alive(let alive): alive.message(.alive)
    case .dead(let death): death.message(.dead)
    case .user(let bytes): [MessageType.user.rawValue] + bytes
    }
  }
}

/// The state of a node as seen by its peers.
package enum NodeState: Int, Sendable {
  case alive = 0
  case suspect = 1
  case dead = 2
  case left = 3

  package var isGone: Bool { self == .dead || self == .left }
}

/// The supported and current versions of the membership protocol and of Serf (the delegate).
package struct ProtocolVersions: Sendable, Hashable {
  package var minimum: UInt8
  package var maximum: UInt8
  package var current: UInt8
  package var delegateMinimum: UInt8
  package var delegateMaximum: UInt8
  package var delegateCurrent: UInt8

  /// The versions of this release.
  package static let own = ProtocolVersions(
    minimum: 1, maximum: 5, current: 2, delegateMinimum: 2, delegateMaximum: 5, delegateCurrent: 4)

  static let none = ProtocolVersions(bytes: [])

  /// The first protocol versions with TCP pings, nacks, and checksums and relays.
  static let streamPing: UInt8 = 3
  static let nack: UInt8 = 4
  static let checksum: UInt8 = 5
}

extension ProtocolVersions {
  /// Missing bytes are 0.
  init(bytes: [UInt8]) {
    let all = bytes.prefix(6) + [UInt8](repeating: 0, count: max(0, 6 - bytes.count))
    self.init(
      minimum: all[0], maximum: all[1], current: all[2], delegateMinimum: all[3], delegateMaximum: all[4],
      delegateCurrent: all[5])
  }

  package var bytes: [UInt8] { [minimum, maximum, current, delegateMinimum, delegateMaximum, delegateCurrent] }
}
