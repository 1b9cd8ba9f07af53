import Basics
import Model
import NIOCore
import ProconsulRPCFraming
import ProconsulTelemetry
import Synchronization

/// The connection to one server and the calls on it. Runs entirely on its event loop.
///
/// Unchecked: other threads only hand calls to its loop. `NIOLoopBound` would cost each call 25 instructions per
/// access.
final class RPCConnection: YamuxDelegate, @unchecked Sendable {
  private enum State {
    case new
    case connecting
    case connected(YamuxHandler, any Channel)
    case over
  }

  /// An open stream.
  private final class Stream {
    var decoder: RPCMessageDecoder<RPCResponseHeader>
    var call: RPCCall?

    init(replyBytesMax: Int) { decoder = RPCMessageDecoder(bodyBytesMax: replyBytesMax) }
  }

  /// How long streams beyond `idleStreamsMax` stay open, for the next burst of calls.
  private static let surplusTime = TimeAmount.seconds(1)
  /// The least time between two searches for calls that have timed out.
  private static let timeoutPrecision = TimeAmount.milliseconds(10)
  private static let closed = ConnectionFailure(.other, "connection is closed")
  private static let sessionEnd = ConnectionFailure(.closed, "session shutdown")

  let address: String
  private let client: RPCClient
  private let loop: any EventLoop
  private var state = State.new
  private let over = Atomic<Bool>(false)
  private var streams: [UInt32: Stream] = [:]
  /// Streams without a call, most recently used last.
  private var idle: [UInt32] = []
  /// Calls that wait for the connection or a stream.
  private var waiting: [RPCCall] = []
  /// Kept for the calls that were on their way to this loop when connecting failed.
  private var dialFailure: ConnectionFailure?
  private var sequence: UInt64 = 0
  private var lastUse = NIODeadline.now()
  private var idleCheck: Scheduled<Void>?
  private var surplusCheck: Scheduled<Void>?
  /// One timer for all calls, no later than the first deadline. Nearly all calls end in time and never touch it.
  private var timeoutCheck: (deadline: NIODeadline, task: Scheduled<Void>)?

  init(to address: String, client: RPCClient, on loop: any EventLoop) {
    self.address = address
    self.client = client
    self.loop = loop
  }

  /// Whether the connection accepts no more calls.
  var isOver: Bool { over.load(ordering: .acquiring) }

  func perform(_ call: RPCCall) {
    if loop.inEventLoop { begin(call) } else { loop.execute { self.begin(call) } }
  }

  func cancel(_ call: RPCCall) {
    if loop.inEventLoop { cancelNow(call) } else { loop.execute { self.cancelNow(call) } }
  }

  func shutdown() { loop.execute { self.end(.shutDown) } }

  // MARK: Calls

  private func begin(_ call: RPCCall) {
    if call.isOver { return }
    if isOver { return call.finish(.failure(.connecting(dialFailure ?? Self.closed))) }
    checkTimeouts(at: call.deadline)
    if case .connected(let handler, _) = state {
      send(call, handler)
    } else {
      waiting.append(call)
      connect()
    }
  }

  private func checkTimeouts(at deadline: NIODeadline) {
    if let timeoutCheck, timeoutCheck.deadline <= deadline { return }
    timeoutCheck?.task.cancel()
    timeoutCheck = (deadline, loop.scheduleTask(deadline: deadline) { self.failOverdueCalls() })
  }

  private func failOverdueCalls() {
    timeoutCheck = nil
    let now = NIODeadline.now()
    let calls = streams.values.compactMap(\.call) + waiting
    if let next = calls.lazy.map(\.deadline).filter({ $0 > now }).min() {
      checkTimeouts(at: max(next, now + Self.timeoutPrecision))
    }
    for call in calls where call.deadline <= now {
      cancelNow(call)
      call.finish(.failure(.timeout))
    }
  }

  private func send(_ call: RPCCall, _ handler: YamuxHandler) {
    guard let id = idle.popLast() ?? open(handler) else { return waiting.append(call) }
    sequence += 1
    call.stream = id
    streams[id]?.call = call
    var header = RPCRequestHeader(sequence: sequence, method: call.method)
    header.traceParent = call.span?.context.traceParent ?? ""
    handler.write(header, body: call.body, to: id)
  }

  private func open(_ handler: YamuxHandler) -> UInt32? {
    guard let id = handler.open() else { return nil }
    streams[id] = Stream(replyBytesMax: client.settings.replyBytesMax)
    return id
  }

  /// Removes a cancelled call from its stream. Closing the stream tells the server.
  private func cancelNow(_ call: RPCCall) {
    lastUse = .now()
    guard let id = call.stream, streams[id]?.call === call else {
      waiting.removeAll { $0 === call }
      return
    }
    close(id)
  }

  private func close(_ id: UInt32) {
    streams[id] = nil
    if case .connected(let handler, _) = state { handler.close(id) }
  }

  private func sendWaiting() {
    guard !waiting.isEmpty, case .connected(let handler, _) = state else { return }
    while !waiting.isEmpty, !idle.isEmpty || handler.mayOpen {
      let call = waiting.removeFirst()
      if !call.isOver { send(call, handler) }
    }
  }

  // MARK: The connection

  private func connect() {
    guard case .new = state else { return }
    state = .connecting
    client.settings.dialer.open(.multiplex, to: address, on: loop)
      .whenComplete { result in
        switch result {
        case .success(let channel): self.connected(channel)
        case .failure(let error):
          self.dialFailure = ConnectionFailure(error)
          self.end(.connecting(ConnectionFailure(error)))
        }
      }
  }

  private func connected(_ channel: any Channel) {
    guard case .connecting = state else { return channel.close(promise: nil) }
    let handler = YamuxHandler(.dialler, settings: client.settings.yamux, delegate: self)
    do {
      try channel.pipeline.syncOperations.addHandler(handler)
    } catch {
      channel.close(promise: nil)
      return end(.connecting(ConnectionFailure(error)))
    }
    state = .connected(handler, channel)
    sendWaiting()
    checkUseLater()
  }

  private func checkUseLater() {
    idleCheck = loop.scheduleTask(deadline: lastUse + client.settings.idleTimeout) { self.checkUse() }
  }

  private func checkUse() {
    guard case .connected = state else { return }
    let isUsed = streams.values.contains { $0.call != nil } || !waiting.isEmpty
    if isUsed { lastUse = .now() }
    if lastUse + client.settings.idleTimeout <= .now() {
      end(.connecting(Self.closed))
    } else {
      checkUseLater()
    }
  }

  /// - Parameters:
  ///   - error: the error for calls that were not sent.
  ///   - breakage: the reason for calls that were sent.
  private func end(_ error: RPCError, breakage: ConnectionFailure = .closed) {
    let before = state
    if case .over = before { return }
    state = .over
    over.store(true, ordering: .releasing)
    client.forget(self)
    idleCheck.take()?.cancel()
    surplusCheck.take()?.cancel()
    timeoutCheck.take()?.task.cancel()
    let unsent = waiting
    let sent = streams.values.compactMap(\.call)
    waiting = []
    streams = [:]
    idle = []
    if case .connected(let handler, _) = before { handler.disconnect() }
    for call in unsent { call.finish(.failure(error)) }
    for call in sent { call.finish(.failure(error == .shutDown ? .shutDown : .broken(breakage))) }
  }

  // MARK: Responses

  func yamux(_ handler: YamuxHandler, _ event: YamuxSession.Event) {
    switch event {
    case .data(let id, let bytes):
      handler.consume(bytes.readableBytes, of: id)
      receive(bytes, on: id)
      sendWaiting()
    case .ended(let id), .reset(let id):
      let stream = streams.removeValue(forKey: id)
      let call = stream?.call
      if stream != nil, call == nil { idle.removeAll { $0 == id } }
      handler.close(id)
      call?.finish(.failure(.broken(.closed)))
      sendWaiting()
      endIfDone()
    case .goneAway:
      // Pending calls are still answered; new ones use a new connection.
      over.store(true, ordering: .releasing)
      client.forget(self)
      let unsent = waiting
      waiting = []
      for call in unsent { call.finish(.failure(.connecting(Self.sessionEnd))) }
      for id in idle { close(id) }
      idle = []
      endIfDone()
    case .opened: break
    }
  }

  func yamuxReadComplete(_ handler: YamuxHandler) { sendWaiting() }

  func yamuxClosed(_ handler: YamuxHandler, _ failure: ConnectionFailure) {
    // With TLS 1.3, a server rejects this agent's certificate only after the handshake has completed here.
    end(.connecting(Self.sessionEnd), breakage: failure)
  }

  private func receive(_ bytes: ByteBuffer, on id: UInt32) {
    guard let stream = streams[id] else { return }
    stream.decoder.append(bytes)
    do throws(MessageFramingError) {
      guard let message = try stream.decoder.next(), let call = stream.call.take() else { return }
      finish(call, on: id, message)
    } catch {
      stream.call?.finish(.failure(.malformed(error.description)))
      close(id)
    }
  }

  private func finish(_ call: RPCCall, on id: UInt32, _ message: RPCMessageDecoder<RPCResponseHeader>.Message) {
    call.stream = nil
    lastUse = .now()
    let text = message.header.error
    guard text.isEmpty else {
      close(id)
      let error = RemoteError(text, coded: try? CodedError(decoding: message.body))
      call.finish(.failure(.remote(error)))
      endIfDone()
      if error.isLostConnection { end(.connecting(Self.sessionEnd)) }
      return
    }
    if isOver { close(id) } else { keep(id) }
    call.finish(.success(message.body))
    endIfDone()
  }

  private func keep(_ id: UInt32) {
    idle.append(id)
    let limit = client.settings.idleStreamsMax
    guard idle.count > limit, surplusCheck == nil else { return }
    surplusCheck = loop.scheduleTask(in: Self.surplusTime) { [self] in
      surplusCheck = nil
      for id in idle.dropLast(limit) { close(id) }
      idle = idle.suffix(limit)
    }
  }

  /// Closes a connection that accepts no more calls after its last response.
  private func endIfDone() {
    if isOver, streams.isEmpty { end(.connecting(Self.sessionEnd)) }
  }
}
