import Model
import NIOCore
import NIOPosix
import ProconsulStore

/// An answer that may be so long that encoding it would hold up everybody else whom the event loop serves.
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
  /// Elements that are encoded within a millisecond.
  package static let elements = 1000
  /// Bytes that are decoded within a millisecond.
  package static let bytes = 256 * 1024

  /// Does some work and hands on what came of it: at once, or, if there is much to do, on another thread. `done` runs on `loop`.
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
