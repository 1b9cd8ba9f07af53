import Basics
import NIOCore
import ProconsulRaft
import ProconsulServer

/// A Raft connection opened by another server. Passes requests on as they arrive and sends the responses in order.
final class InboundRaftConnection: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private enum State {
    case type
    case request(RaftRequestType)
    /// The content of a snapshot, with the number of missing bytes.
    case content(ReceivedSnapshot, missing: Int64)
  }

  private let connections: RaftConnections
  private let channel: any Channel
  private var reader = RaftStreamReader()
  private var state = State.type
  /// The peer, known from its first request.
  private var peer: ServerID?
  /// Ready and pending responses, oldest first. The number of the oldest is `firstAnswer`.
  private var answers: CircularBuffer<[UInt8]?> = []
  private var firstAnswer: UInt64 = 0

  init(_ connections: RaftConnections, on channel: any Channel) {
    self.connections = connections
    self.channel = channel
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    reader.append(unwrapInboundIn(data))
    do {
      while try step() {}
    } catch {
      context.fireUserInboundEventTriggered(ProtocolViolation(reason: "raft: \(error)"))
      context.close(promise: nil)
    }
  }

  /// - Returns: false if more input is needed.
  private func step() throws -> Bool {
    switch state {
    case .type:
      guard let byte = reader.byte() else { return false }
      guard let type = RaftRequestType(rawValue: byte) else {
        channel.pipeline.fireUserInboundEventTriggered(ProtocolViolation(reason: "raft: unknown request type \(byte)"))
        channel.close(promise: nil)
        return false
      }
      state = .request(type)
      return true
    case .request(let type):
      guard let body = try reader.value() else { return false }
      state = .type
      let (request, from) = try RaftRequest.decode(type, body)
      handle(request, from: from)
      return true
    case .content(let content, let missing):
      guard let piece = reader.content(missing) else { return false }
      let remaining = missing - Int64(piece.readableBytes)
      state = remaining > 0 ? .content(content, missing: remaining) : .type
      if content.add(piece) { channel.setOption(.autoRead, value: false).whenFailure { _ in } }
      return true
    }
  }

  private func handle(_ request: RaftRequest, from: RaftHeader) {
    let number = firstAnswer &+ UInt64(answers.count)
    answers.append(nil)
    // A copy of a server must neither vote twice with the original, nor attract its messages.
    let isCopy = connections.settings.isElsewhere(from)
    if peer == nil, !from.id.isEmpty, !isCopy {
      peer = from.id
      connections.peerConnected(from)
    }
    var content: ReceivedSnapshot?
    if case .installSnapshot(let install) = request { content = receive(install) }
    guard (2...3).contains(from.protocolVersion) else {
      content?.stop()
      return answer(number, RaftResponse.refusal("operation not supported with current protocol version"))
    }
    guard !isCopy, connections.allows(from.id) else {
      content?.stop()
      let reason = isCopy ? "is alive at another address" : "is not a member of this cluster"
      return answer(number, RaftResponse.refusal("server \(from.id) \(reason)"))
    }
    guard let receiver = connections.receiver else { return channel.close(promise: nil) }
    let loop = channel.eventLoop
    var stored = connections.settings.attachment?.toStore(request, content) ?? (request: request, content: content)
    stored = connections.settings.compatibility?.toStore(stored.request, stored.content, from: from.id) ?? stored
    let respond = loop.hopping { [self] in answer(number, $0) }
    receiver.receive(stored.request, from: from, content: stored.content) { [own = connections.own, content] response in
      content?.stop()
      respond(response.encoded(from: own))
    }
  }

  private func receive(_ install: InstallSnapshotRequest) -> ReceivedSnapshot {
    let channel = channel
    let content = ReceivedSnapshot(size: install.size) {
      channel.setOption(.autoRead, value: true).whenFailure { _ in }
    }
    if install.size > 0 { state = .content(content, missing: install.size) }
    return content
  }

  private func answer(_ number: UInt64, _ bytes: [UInt8]) {
    let place = Int(truncatingIfNeeded: number &- firstAnswer)
    guard place >= 0, place < answers.count else { return }
    answers[answers.index(answers.startIndex, offsetBy: place)] = bytes
    var out = ByteBuffer()
    while let first = answers.first, let ready = first {
      out.writeBytes(ready)
      answers.removeFirst()
      firstAnswer &+= 1
    }
    if out.readableBytes > 0 { channel.writeAndFlush(out, promise: nil) }
  }

  func channelInactive(context: ChannelHandlerContext) {
    if case .content(let content, _) = state { content.stop() }
    if let peer { connections.peerDisconnected(peer) }
    peer = nil
    answers = []
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
