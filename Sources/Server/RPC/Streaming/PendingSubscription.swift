import NIOCore
import ProconsulGRPC

/// A subscription that starts once its token is resolved, and the server has caught up with its subscriber.
final class PendingSubscription: GRPCCallHandler, Sendable {
  /// The state that only the event loop may access.
  private final class Confined {
    var subscription: Subscription?
  }

  private let call: GRPCServerCall
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  init(_ call: GRPCServerCall) {
    self.call = call
    box = .makeBoxSendingValue(Confined(), eventLoop: call.loop)
  }

  /// Callable from any thread.
  func begin(_ subscribe: @escaping @Sendable () throws(GRPCStatus) -> Subscription) {
    call.onLoop { [self] in
      // The subscriber may have disconnected.
      guard call.isOpen else { return }
      do throws(GRPCStatus) { confined.subscription = try subscribe() } catch { call.finish(error) }
    }
  }

  func received(_ message: ByteBuffer) { confined.subscription?.received(message) }
  func becameWritable() { confined.subscription?.becameWritable() }

  func ended() {
    confined.subscription?.ended()
    confined.subscription = nil
  }
}
