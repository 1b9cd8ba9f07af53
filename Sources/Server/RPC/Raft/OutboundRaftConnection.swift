import Basics
import NIOCore
import ProconsulRPCFraming
import ProconsulRaft
import ProconsulSystem

/// A Raft connection to another server, opened on demand and reopened after a failure. Requests are sent in order, and
/// responses arrive in that order.
final class OutboundRaftConnection: ChannelInboundHandler, Sendable {
  typealias InboundIn = ByteBuffer

  private enum State {
    case idle
    case connecting
    case connected(any Channel)
    case closed
  }

  /// The state that only the event loop may access.
  private final class Confined {
    var state = State.idle
    /// Requests that wait for the connection.
    var waiting: [OutgoingRaftRequest] = []
    /// Sent requests, in order, with the deadline of each response.
    var sent: CircularBuffer<(outgoing: OutgoingRaftRequest, deadline: NIODeadline)> = []
    var reader = RaftStreamReader()
    /// The error text of the response whose body is still missing.
    var errorText: String?
    var timer: Scheduled<Void>?
    var isFlushScheduled = false
    /// Whether the peer has responded on this connection.
    var hasAnswered = false
  }

  private let address: ServerAddress
  private let loop: any EventLoop
  private let settings: RaftConnections.Settings
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  init(to address: ServerAddress, on loop: any EventLoop, _ settings: RaftConnections.Settings) {
    self.address = address
    self.loop = loop
    self.settings = settings
    box = .makeBoxSendingValue(Confined(), eventLoop: loop)
  }

  func send(_ outgoing: OutgoingRaftRequest) { loop.execute { self.begin(outgoing) } }

  /// Closes the connection; pending requests fail.
  func close() {
    loop.execute {
      self.fail(ConnectionFailure(.other, "the transport is stopped"))
      self.confined.state = .closed
    }
  }

  private func begin(_ outgoing: OutgoingRaftRequest) {
    switch confined.state {
    case .closed: outgoing.completion(.failure(.unreachable("the transport is stopped")))
    case .connected(let channel): write(outgoing, channel)
    case .connecting: confined.waiting.append(outgoing)
    case .idle:
      confined.waiting.append(outgoing)
      connect()
    }
  }

  private func connect() {
    confined.state = .connecting
    ServerDialer(timeout: settings.timeout, localAddress: settings.localAddress, upgrade: settings.upgrade)
      .open(.raft, to: address, on: loop)
      .whenComplete { result in
        switch result {
        case .success(let channel): self.connected(channel)
        case .failure(let error): self.fail(ConnectionFailure(error))
        }
      }
  }

  private func connected(_ channel: any Channel) {
    guard case .connecting = confined.state else { return channel.close(promise: nil) }
    do {
      try channel.pipeline.syncOperations.addHandler(self)
    } catch {
      channel.close(promise: nil)
      return fail(ConnectionFailure(error))
    }
    confined.state = .connected(channel)
    let requests = confined.waiting
    confined.waiting = []
    for request in requests { write(request, channel) }
  }

  // MARK: Requests

  private func write(_ outgoing: OutgoingRaftRequest, _ channel: any Channel) {
    let allowed = TimeAmount.nanoseconds(settings.timeout.nanoseconds.multipliedClamping(outgoing.timeoutFactor))
    confined.sent.append((outgoing, .now() + allowed))
    channel.write(ByteBuffer(bytes: outgoing.request.encoded(from: outgoing.from)), promise: nil)
    // Requests of one event loop tick are flushed together.
    if !confined.isFlushScheduled {
      confined.isFlushScheduled = true
      loop.execute {
        self.confined.isFlushScheduled = false
        channel.flush()
      }
    }
    if let content = outgoing.content { SnapshotSender.send(content, to: channel) }
    armTimer()
  }

  private func armTimer() {
    guard confined.timer == nil, let deadline = confined.sent.first?.deadline else { return }
    confined.timer = loop.scheduleTask(deadline: deadline) { self.timerFired() }
  }

  private func timerFired() {
    confined.timer = nil
    guard let deadline = confined.sent.first?.deadline else { return }
    if deadline <= .now() { fail(ConnectionFailure(.timedOut, "i/o timeout")) } else { armTimer() }
  }

  // MARK: Responses

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    confined.reader.append(unwrapInboundIn(data))
    do {
      while let value = try confined.reader.value() {
        guard let text = confined.errorText else {
          confined.errorText = try String(decoding: value)
          continue
        }
        confined.errorText = nil
        try answered(text, value)
      }
    } catch {
      fail(ConnectionFailure(.other, "malformed response: \(error)"))
    }
  }

  private func answered(_ error: String, _ body: ByteBuffer) throws {
    guard let (outgoing, _) = confined.sent.popFirst() else {
      return fail(ConnectionFailure(.other, "response without a request"))
    }
    confined.hasAnswered = true
    confined.timer?.cancel()
    confined.timer = nil
    armTimer()
    if error.isEmpty {
      let (response, responder) = try RaftResponse.decode(outgoing.request.type, body)
      outgoing.completion(response.given(by: responder, insteadOf: outgoing.to))
    } else {
      outgoing.completion(.failure(error.contains("unexpected command") ? .unsupported : .refused(error)))
    }
  }

  func channelInactive(context: ChannelHandlerContext) { fail(.closed) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(ConnectionFailure(error)) }

  /// Closes the connection; the next request opens another.
  private func fail(_ failure: ConnectionFailure) {
    if case .closed = confined.state { return }
    if case .connected(let channel) = confined.state { channel.close(promise: nil) }
    let failed = confined.sent.map(\.outgoing) + confined.waiting
    let isUnknownType =
      failure.kind == .closed && !confined.hasAnswered && confined.sent.count == 1
      && confined.sent.first?.outgoing.request.type.isOptional == true
    confined.state = .idle
    confined.hasAnswered = false
    confined.sent = []
    confined.waiting = []
    confined.reader = RaftStreamReader()
    confined.errorText = nil
    confined.timer?.cancel()
    confined.timer = nil
    for outgoing in failed {
      outgoing.completion(.failure(isUnknownType ? .unsupported : .unreachable(failure.description)))
    }
  }
}

/// Sends the content of a snapshot from disk, as fast as the connection accepts it.
private enum SnapshotSender {
  private static let pieceBytes = 256 << 10

  static func send(_ content: any SnapshotContent, to channel: any Channel) {
    SystemThread.detached(name: "raft-send") {
      do {
        while true {
          var piece = channel.allocator.buffer(capacity: pieceBytes)
          let count = try piece.writeWithUnsafeMutableBytes(minimumWritableBytes: pieceBytes) { target in
            try content.read(into: UnsafeMutableRawBufferPointer(rebasing: target[0..<pieceBytes]))
          }
          if count == 0 { return }
          try channel.writeAndFlush(piece).wait()
        }
      } catch {
        channel.close(promise: nil)
      }
    }
  }
}
