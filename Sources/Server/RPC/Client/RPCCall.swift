import NIOCore
import ProconsulKernel
import ProconsulTelemetry
import Synchronization

/// A pending RPC. Completed once, or cancelled.
final class RPCCall: PendingQuery {
  /// Wraps the closure, because a bare closure in a generic container is wrapped in another closure whenever it is
  /// stored or read.
  private struct Completion {
    let call: @Sendable (Result<ByteBuffer, RPCError>) -> Void
  }

  let method: String
  let body: ByteBuffer
  let deadline: NIODeadline
  let span: OpenSpan?
  /// The loop for the completion.
  private let loop: any EventLoop
  private let connection: RPCConnection
  private let completion: Mutex<Completion?>
  /// The call's yamux stream; 0 until it has one, since no stream has that ID.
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
    self.completion = Mutex(Completion(call: completion))
  }

  /// Whether the call is completed or cancelled.
  var isOver: Bool { completion.withLock { $0 == nil } }

  func finish(_ result: Result<ByteBuffer, RPCError>) {
    guard let completion = completion.withLock({ $0.take() })?.call else { return }
    span?.end(with: result)
    if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
  }

  func cancel() {
    if completion.withLock({ $0.take() }) != nil { connection.cancel(self) }
  }
}
