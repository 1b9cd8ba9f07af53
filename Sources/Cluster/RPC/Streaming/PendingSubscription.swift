import NIOCore
import ProconsulGRPC

/// A subscription that starts once its token is resolved, and the server has caught up with its subscriber.
final class PendingSubscription: GRPCCallHandler, @unchecked Sendable {
  // Sendable: mutable state is used on the loop of `call` only.

  private let call: GRPCServerCall
  private var subscription: Subscription?

  init(_ call: GRPCServerCall) { self.call = call }

  /// Callable from any thread.
  func begin(_ subscribe: @escaping @Sendable () throws(GRPCStatus) -> Subscription) {
    call.onLoop { [self] in
      // The subscriber may have disconnected.
      guard call.isOpen else { return }
      do throws(GRPCStatus) { subscription = try subscribe() } catch { call.finish(error) }
    }
  }

  func received(_ message: ByteBuffer) { subscription?.received(message) }
  func becameWritable() { subscription?.becameWritable() }

  func ended() {
    subscription?.ended()
    subscription = nil
  }
}
