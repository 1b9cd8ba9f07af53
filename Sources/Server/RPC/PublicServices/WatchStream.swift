import Model
import NIOCore
import ProconsulGRPC
import ProconsulKernel
import Synchronization

/// A stream whose messages each replace the one before. A caller that reads slowly gets only the latest, so at most one
/// waits. The token is checked before every message.
final class WatchStream<Message: ProtobufMessage & Equatable & Sendable>: GRPCCallHandler, OpenStream, Sendable {
  /// The state that only the event loop may access.
  private final class Confined {
    var latest: Message?
    var sent: Message?
    var isChecking = false
    var source: (any PendingQuery)?
  }

  let call: PublicCall
  private let tokens: TokenCheck
  private let streams: OpenStreams
  private let arrange: @Sendable (Message) -> Message
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  /// - Parameter arrange: changes a message just before it is sent.
  /// - Throws: if the agent is shutting down.
  init(
    _ call: PublicCall, tokens: TokenCheck, in streams: OpenStreams,
    arrange: @escaping @Sendable (Message) -> Message = { $0 }
  ) throws(GRPCStatus) {
    self.call = call
    self.tokens = tokens
    self.streams = streams
    self.arrange = arrange
    box = .makeBoxSendingValue(Confined(), eventLoop: call.stream.loop)
    try streams.add(self)
  }

  /// Sends the message unless it equals the last one. On any thread.
  func offer(_ message: Message) {
    call.stream.onLoop { [self] in
      guard message != confined.latest else { return }
      confined.latest = message
      proceed()
    }
  }

  /// Has `query` cancelled when the stream ends. On the call's loop.
  func follow(_ query: (any PendingQuery)?) {
    if call.stream.isOpen { confined.source = query } else { query?.cancel() }
  }

  func check() { call.stream.onLoop { [self] in proceed() } }

  func end(_ status: GRPCStatus) {
    call.stream.onLoop { [self] in
      call.fail(status)
      ended()
    }
  }

  private func proceed() {
    guard call.stream.isOpen else { return ended() }
    guard !confined.isChecking else { return }
    confined.isChecking = true
    tokens.check(call) { [self] refusal in
      confined.isChecking = false
      if let refusal { return end(refusal) }
      guard let latest = confined.latest, latest != confined.sent, call.stream.isWritable else { return }
      confined.sent = latest
      call.stream.send(ByteBuffer(grpcMessage: arrange(latest).protobuf()))
    }
  }

  func received(_ message: ByteBuffer) {}
  func becameWritable() { proceed() }

  func ended() {
    confined.source?.cancel()
    confined.source = nil
    streams.remove(self)
  }
}

/// A stream of any message. Both methods may be called on any thread.
protocol OpenStream: AnyObject, Sendable {
  /// Ends the stream if its token is no longer valid.
  func check()
  func end(_ status: GRPCStatus)
}

/// The streams of one method.
final class OpenStreams: Sendable {
  private static let shuttingDown = GRPCStatus(.unavailable, "the agent is shutting down")

  /// Nil once stopped.
  private let streams = Mutex<[ObjectIdentifier: any OpenStream]?>([:])

  var all: [any OpenStream] { streams.withLock { $0.map { Array($0.values) } ?? [] } }

  func add(_ stream: any OpenStream) throws(GRPCStatus) {
    let isAdded = streams.withLock { streams in
      streams?[ObjectIdentifier(stream)] = stream
      return streams != nil
    }
    if !isAdded { throw Self.shuttingDown }
  }

  func remove(_ stream: any OpenStream) { streams.withLock { $0?[ObjectIdentifier(stream)] = nil } }

  /// Ends all streams, and refuses new ones.
  func stop() {
    let open = streams.withLock { streams in
      defer { streams = nil }
      return streams ?? [:]
    }
    for stream in open.values { stream.end(Self.shuttingDown) }
  }
}
