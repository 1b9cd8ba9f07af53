import Model

/// The message that one side of a stream sends.
package enum StreamMessage: Sendable, Equatable {
  case pushPull(PushPull)
  case user([UInt8])
  case ping(Ping)
  case ack(Ack)
  case error(String)

  /// Maximum size of a user message on a stream.
  private static let userMessageMax = 20 << 20

  /// - Throws: `truncated` or `malformed(…, .incomplete)` if more bytes may still arrive.
  init(_ bytes: UnsafeRawBufferPointer) throws(GossipError) {
    guard let first = bytes.first else { throw .truncated(part: "message") }
    let body = UnsafeRawBufferPointer(rebasing: bytes.dropFirst())
    switch MessageType(rawValue: first) {
    case .pushPull: self = .pushPull(try PushPull(body))
    case .user:
      var reader = MessagePackReader(body)
      let header: UserMessageHeader = try MessageDecoder.record(&reader)
      guard (0...Self.userMessageMax).contains(header.count) else {
        throw .tooLarge(part: "user message", limit: Self.userMessageMax)
      }
      guard body.count - reader.offset >= header.count else { throw .truncated(part: "user message") }
      self = .user(Array(body[reader.offset..<reader.offset + header.count]))
    case .ping: self = .ping(try MessageDecoder.record(body))
    case .ack: self = .ack(try MessageDecoder.record(body))
    case .error:
      let reply: ErrorReply = try MessageDecoder.record(body)
      self = .error(reply.error)
    case .none: throw .unknownType(first)
    default: throw .unexpectedType(first)
    }
  }

  package var encoded: [UInt8] {
    switch self {
    case .pushPull(let state): state.encoded
    case .user(let bytes): UserMessageHeader(count: bytes.count).message(.user) + bytes
    case .ping(let ping): ping.message(.ping)
    case .ack(let ack): ack.message(.ack)
    case .error(let text): ErrorReply(error: text).message(.error)
    }
  }
}

/// The full state that two nodes exchange.
package struct PushPull: Sendable, Equatable {
  package var isJoin: Bool
  package var nodes: [RemoteNode]
  /// The state of the Serf layer.
  package var userState: [UInt8]

  /// Maximum number of nodes; far more than gossip supports.
  private static let nodesMax = 1 << 20
  private static let userStateMax = 20 << 20

  package init(isJoin: Bool, nodes: [RemoteNode], userState: [UInt8]) {
    self.isJoin = isJoin
    self.nodes = nodes
    self.userState = userState
  }

  fileprivate init(_ body: UnsafeRawBufferPointer) throws(GossipError) {
    var reader = MessagePackReader(body)
    let header: PushPullHeader = try MessageDecoder.record(&reader)
    guard (0...Self.nodesMax).contains(header.nodeCount) else {
      throw .tooLarge(part: "node list", limit: Self.nodesMax)
    }
    guard (0...Self.userStateMax).contains(header.userStateCount) else {
      throw .tooLarge(part: "user state", limit: Self.userStateMax)
    }
    // Each node takes at least one byte; check that before decoding, so that nothing is decoded twice while bytes arrive.
    guard body.count - reader.offset >= header.nodeCount + header.userStateCount else {
      throw .truncated(part: "push/pull")
    }
    isJoin = header.isJoin
    nodes = []
    for _ in 0..<header.nodeCount { nodes.append(try MessageDecoder.record(&reader)) }
    guard body.count - reader.offset >= header.userStateCount else { throw .truncated(part: "user state") }
    userState = Array(body[reader.offset..<reader.offset + header.userStateCount])
  }

  fileprivate var encoded: [UInt8] {
    let header = PushPullHeader(nodeCount: nodes.count, userStateCount: userState.count, isJoin: isJoin)
    var writer = MessagePackWriter()
    header.encode(&writer)
    for node in nodes { node.encode(&writer) }
    return [MessageType.pushPull.rawValue] + writer.bytes + userState
  }
}
