import Basics
import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer
import ProconsulTelemetry

/// The server side of a net/rpc session. Requests are executed one at a time (wire/rpc.md, section 4).
final class RPCSession {
  private enum State {
    case idle
    /// Executing a request; `waiting` is set if it can be cancelled.
    case busy(waiting: (any PendingQuery)?)
    case over
  }

  private let methods: RPCMethods
  private let loop: any EventLoop
  /// The caller's IP address.
  private let peer: String
  private let load: LoopLoad?
  /// Sends a response to the caller.
  private let send: (RPCResponseHeader, _ body: ByteBuffer) -> Void
  /// Ends the session.
  private let end: () -> Void
  /// Acknowledges received bytes.
  private let consume: (Int) -> Void
  private var decoder: RPCMessageDecoder<RPCRequestHeader>
  /// Reports invalid input before the session ends.
  private let violation: (String) -> Void
  private var state = State.idle
  /// Received bytes that are not acknowledged yet, because a request is being executed.
  private var unconsumed = 0
  private var isHandling = false
  private var isDraining = false
  /// The method of the current request, or else of the last request.
  private var methodName = ""
  /// The header of the response to the current request, if it succeeds.
  private var responseHeader = RPCResponseHeader()
  private var observer: CallObserver?
  /// Runs while a request is partly received.
  private var deadline: Scheduled<Void>?
  /// Bytes that arrived since the deadline was set.
  private var progress = 0

  /// A method's name, a sequence number and a trace context.
  private static let headerBytesMax = 512
  /// The minimum bytes of an incomplete request that must arrive per `requestTimeout`.
  private static let progressMin = 64 << 10

  init(
    _ methods: RPCMethods, on channel: any Channel, send: @escaping (RPCResponseHeader, _ body: ByteBuffer) -> Void,
    consume: @escaping (Int) -> Void, violation: @escaping (String) -> Void, end: @escaping () -> Void
  ) {
    self.methods = methods
    loop = channel.eventLoop
    peer = channel.remoteAddress?.ipAddress ?? ""
    load = methods.backend.server?.settings.overload?.load(of: loop, carriesRaft: true)
    self.send = send
    self.consume = consume
    self.violation = violation
    self.end = end
    decoder = RPCMessageDecoder(headerBytesMax: Self.headerBytesMax, bodyBytesMax: methods.settings.requestBytesMax)
  }

  func receive(_ bytes: ByteBuffer) {
    loop.assertInEventLoop()
    if case .over = state { return consume(bytes.readableBytes) }
    decoder.append(bytes)
    progress += bytes.readableBytes
    if case .idle = state {
      consume(bytes.readableBytes)
      handleNext()
    } else {
      unconsumed += bytes.readableBytes
    }
  }

  /// The caller has half-closed the session and expects no more responses.
  func callerEnded() {
    loop.assertInEventLoop()
    if case .over = state { return }
    cancel()
    end()
  }

  /// Rejects further requests, and ends a waiting read, which its caller then repeats at another server.
  ///
  /// - Returns: whether a request is still being executed.
  func drain() -> Bool {
    isDraining = true
    guard case .busy(let waiting) = state else { return false }
    guard waiting != nil, methods.reads.contains(methodName) else { return true }
    cancel()
    end()
    return false
  }

  /// Cancels the current request.
  func cancel() {
    loop.assertInEventLoop()
    deadline.take()?.cancel()
    guard case .busy(let waiting) = state else {
      state = .over
      return
    }
    state = .over
    waiting?.cancel()
  }

  private func handleNext() {
    // A synchronous response arrives inside this loop.
    guard !isHandling else { return }
    isHandling = true
    defer { isHandling = false }
    while case .idle = state {
      let message: RPCMessageDecoder<RPCRequestHeader>.Message?
      do throws(MessageFramingError) {
        message = try decoder.next()
      } catch {
        // The request is unknown, so no response is possible.
        state = .over
        violation("net/rpc: \(error)")
        return end()
      }
      guard let message else {
        if decoder.isInsideMessage, deadline == nil { expectProgress() }
        return
      }
      deadline.take()?.cancel()
      state = .busy(waiting: nil)
      ServerMetrics.request.increment()
      handle(message.header, message.body)
    }
  }

  private func expectProgress() {
    progress = 0
    deadline = loop.assumeIsolated().scheduleTask(in: methods.settings.requestTimeout) { [weak self] in
      guard let self, case .idle = state else { return }
      if progress >= Self.progressMin { return expectProgress() }
      state = .over
      violation("net/rpc: the rest of a request did not arrive in time")
      end()
    }
  }

  private func handle(_ header: RPCRequestHeader, _ body: ByteBuffer) {
    responseHeader = RPCResponseHeader(sequence: header.sequence, method: header.method)
    // This is the only error after which agents of every release retry a write.
    if isDraining { return answer(.failure(RPCFailure(.noLeader))) }
    let method = ScopedMethod(received: header.method)
    methodName = method.name
    observer = CallObserver(header, method.name, body, from: peer, methods)
    let server = methods.backend.server
    if let server, server.callers.isDue() { sample(method.name, body, at: server) }
    switch server?.throttles.admit(address: peer, to: method.name) ?? .now {
    case .now: perform(method, body)
    case .after(let wait):
      loop.assumeIsolated().scheduleTask(in: wait) { [self] in
        if case .busy = state { perform(method, body) }
      }
    case .refused: finish(.failure(RPCFailure(.throttled)))
    }
  }

  /// A forwarded call was already counted by the forwarding server, under the address of the original caller.
  private func sample(_ method: String, _ body: ByteBuffer, at server: ServerNode) {
    if method.hasPrefix("Status.") || server.members.hasServer(at: peer) { return }
    let token = (try? CallObserver.Credentials(decoding: body))?.token ?? ""
    server.callers.add(address: peer, token: token, operation: method)
  }

  private func perform(_ method: ScopedMethod, _ body: ByteBuffer) {
    func run() {
      let session = NIOLoopBound(self, eventLoop: loop)
      let pending = (observer?.span).asParent {
        methods.perform(method.name, in: method.scope, body, on: loop) { session.value.finish($0) }
      }
      if case .busy = state { state = .busy(waiting: pending) }
    }
    guard let load, methods.isDispensable(method.name) else { return run() }
    if !load.run(for: [peer, method.text].hashValue, run) {
      finish(.failure(RPCFailure(.overloaded(elsewhere: true))))
    }
  }

  private func finish(_ result: Result<ByteBuffer, RPCFailure>) {
    if let observer = observer.take() {
      if case .failure(let failure) = result { observer.ended(failure) } else { observer.ended(nil) }
    }
    answer(result)
  }

  private func answer(_ result: Result<ByteBuffer, RPCFailure>) {
    guard case .busy = state else { return }
    switch result {
    case .success(let body):
      state = .idle
      send(responseHeader, body)
    case .failure(let failure):
      ServerMetrics.requestError.increment()
      var header = responseHeader
      header.error = failure.text
      state = failure.endsSession ? .over : .idle
      send(header, ByteBuffer(bytes: failure.coded?.messagePack ?? RPCBody.empty))
    }
    if case .over = state { return end() }
    if unconsumed > 0 { consume(exchange(&unconsumed, with: 0)) }
    handleNext()
  }
}
