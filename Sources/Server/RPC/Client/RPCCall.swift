import NIOCore
import ProconsulKernel
import ProconsulTelemetry
import Synchronization

/// A pending RPC. Completed once, or cancelled.
final class RPCCall: PendingQuery {
  let method: String
  let body: ByteBuffer
  let deadline: NIODeadline
  let span: OpenSpan?
  /// The loop for the completion.
  private let loop: any EventLoop
  private let connection: RPCConnection
  private let completion: Mutex<(@Sendable (Result<ByteBuffer, RPCError>) -> Void)?>
  /// 0 while it has none: no stream of yamux has that id.
  private let streamID = Atomic<UInt32>(0)

  /// The stream of the call.
  var stream: UInt32? {
    get {
      let id = streamID.load(ordering: .relaxed)
      return id == 0 ? nil : id
    }
    set { streamID.store(newValue ?? 0, ordering: .relaxed) }
  }

  init(
    _ method: String, _ body: ByteBuffer, timeout: TimeAmount, on loop: any EventLoop, _ connection: RPCConnection,
    _ completion: @escaping @Sendable (Result<ByteBuffer, RPCError>) -> Void
  ) {
    self.method = method
    span = Tracer.shared.step(method, .client)
    self.body = body
    deadline = .now() + timeout
    self.loop = loop
    self.connection = connection
    self.completion = Mutex(completion)
  }

  /// Whether the call is completed or cancelled.
  var isOver: Bool { completion.withLock { $0 == nil } }

  func finish(_ result: Result<ByteBuffer, RPCError>) {
    let completion = completion.withLock { completion in
      defer { completion = nil }
      return completion
    }
    guard let completion else { return }
    span?.end(with: result)
    if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
  }

  func cancel() {
    let wasWaiting = completion.withLock { completion in
      defer { completion = nil }
      return completion != nil
    }
    if wasWaiting { connection.cancel(self) }
  }
}
