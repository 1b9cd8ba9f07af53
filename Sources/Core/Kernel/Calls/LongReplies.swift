import Model
import NIOCore
import NIOPosix
import ProconsulStore

/// A response that may be large enough to stall the event loop while it is encoded.
package protocol CountableReply {
  var isLong: Bool { get }
}

extension Array: CountableReply {
  package var isLong: Bool { count > LongReplies.elements }
}

extension Listing: CountableReply {
  package var isLong: Bool { dropFirst(LongReplies.elements).contains { _ in true } }
}

extension ReadQuery where Reply: CountableReply {
  package static func isLong(_ reply: Reply) -> Bool { reply.isLong }
}

package enum LongReplies {
  /// The number of elements that can be encoded in a millisecond.
  package static let elements = 1000
  /// The number of bytes that can be decoded in a millisecond.
  package static let bytes = 256 * 1024

  /// Runs small work immediately and large work on another thread. `done` receives the result on `loop`.
  package static func work<Value: Sendable>(
    isLong: Bool, on loop: any EventLoop, _ work: @escaping @Sendable () -> Value,
    _ done: @escaping @Sendable (Value) -> Void
  ) {
    if !isLong { return done(work()) }
    NIOThreadPool.singleton.submit { _ in
      let value = work()
      loop.execute { done(value) }
    }
  }
}
