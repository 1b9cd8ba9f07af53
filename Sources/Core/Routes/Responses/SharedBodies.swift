import NIOCore
import ProconsulKernel
import Synchronization

/// The encoded bodies of a server, keyed by their rows and shared by its event loops. Many clients query the same few services,
/// and a change to one service leaves the other responses valid.
///
/// A body that takes more than one turn of a loop to encode is encoded once, however many clients ask for it meanwhile.
package final class SharedBodies: Sendable {
  /// Called on the event loop that encoded the body.
  package typealias Receiver = @Sendable (EncodedBody) -> Void

  package enum Found {
    case ready(EncodedBody)
    /// It is being encoded; the receiver will get it.
    case inProgress
    case nothing
  }

  private struct LongBodies {
    var inProgress: [RecentResults.Key: [Receiver]] = [:]
    /// Digests of the latest keys. A long body is kept only when it recurs: the rows that a client agent receives may be
    /// new with every response.
    var encoded = CircularBuffer<Int>()
  }

  /// An unused body is dropped after one to two of these.
  package static let sweepInterval = TimeAmount.seconds(10)
  private static let rememberedKeys = 1024

  private let short = RecentResults(limit: 16 << 20, sweepInterval: sweepInterval)
  /// A service with 100,000 instances is one body of 100 MB.
  private let long = RecentResults(limit: 128 << 20, sweepInterval: sweepInterval)
  private let longBodies = Mutex(LongBodies())

  package var isEmpty: Bool { short.count + long.count == 0 }

  package init() {}

  /// A body that was encoded in one turn.
  package func findShort(_ key: RecentResults.Key) -> EncodedBody? { short.find(key) as? EncodedBody }

  func storeShort(_ body: EncodedBody, _ key: RecentResults.Key, on loop: any EventLoop) {
    short.store(body, key, size: body.size, on: loop)
  }

  func findLong(_ key: RecentResults.Key, _ receiver: @escaping Receiver) -> Found {
    if let body = long.find(key) as? EncodedBody { return .ready(body) }
    return longBodies.withLock { $0.inProgress[key]?.append(receiver) == nil ? .nothing : .inProgress }
  }

  /// Registers a receiver for a long body. Returns false if the body is already being encoded.
  func begin(_ key: RecentResults.Key, _ receiver: @escaping Receiver) -> Bool {
    longBodies.withLock { bodies in
      bodies.inProgress[key, default: []].append(receiver)
      return bodies.inProgress[key]?.count == 1
    }
  }

  /// Delivers a long body to its receivers, and keeps it if it was requested more than once.
  func finish(_ key: RecentResults.Key, _ body: EncodedBody, on loop: any EventLoop) {
    let receivers = longBodies.withLock { bodies in
      let receivers = bodies.inProgress.removeValue(forKey: key) ?? []
      if receivers.count > 1 || bodies.encoded.contains(key.digest) { long.store(body, key, size: body.size, on: loop) }
      bodies.encoded.append(key.digest)
      if bodies.encoded.count > Self.rememberedKeys { bodies.encoded.removeFirst() }
      return receivers
    }
    for receiver in receivers { receiver(body) }
  }
}
