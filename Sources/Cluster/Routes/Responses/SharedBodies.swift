import NIOCore
import ProconsulStore
import Synchronization

/// Bodies that take more than one turn of an event loop to encode, shared by all loops of a server: each is encoded once, however
/// many clients ask for it meanwhile.
package final class SharedBodies: Sendable {
  /// Called on the event loop that encoded the body.
  package typealias Receiver = @Sendable (BodyCache.Body) -> Void

  package enum Found {
    case ready(BodyCache.Body)
    /// It is being encoded; the receiver will get it.
    case inProgress
    case nothing
  }

  private struct Contents {
    /// A service with 100,000 instances is one body of 100 MB.
    var cache = BodyCache(limit: 128 << 20, largest: 128 << 20)
    var inProgress: [BodyCache.Key: [Receiver]] = [:]
    /// Digests of the bodies encoded in this generation. A body is cached only when it recurs: a client agent gets new
    /// rows with every RPC response, so its bodies would never be hit.
    var encoded: Set<Int> = []
    var lastAging = NIODeadline.uptimeNanoseconds(0)
  }

  private let contents = Mutex(Contents())

  package var isEmpty: Bool { contents.withLock { $0.cache.isEmpty } }

  package init() {}

  package func find(_ key: BodyCache.Key, _ receiver: @escaping Receiver) -> Found {
    contents.withLock { contents in
      if let body = contents.cache.find(key) { return .ready(body) }
      guard contents.inProgress[key]?.append(receiver) != nil else { return .nothing }
      return .inProgress
    }
  }

  /// Registers a receiver for a body. Returns false if the body is already being encoded.
  package func begin(_ key: BodyCache.Key, _ receiver: @escaping Receiver) -> Bool {
    contents.withLock { contents in
      contents.inProgress[key, default: []].append(receiver)
      return contents.inProgress[key]?.count == 1
    }
  }

  /// Delivers a body to its receivers, and caches it if it was requested more than once.
  package func finish(_ key: BodyCache.Key, _ body: BodyCache.Body, _ rows: [some CacheableElement]) {
    let receivers = contents.withLock { contents in
      let receivers = contents.inProgress.removeValue(forKey: key) ?? []
      let isNew = contents.encoded.insert(key.digest).inserted
      if receivers.count > 1 || !isNew { contents.cache.store(body, key, rows) }
      return receivers
    }
    for receiver in receivers { receiver(body) }
  }

  /// Drops what was not used for two generations of this length. Every event loop calls this now and then.
  package func age(every interval: TimeAmount, now: NIODeadline) {
    let dropped: BodyCache? = contents.withLock { contents in
      guard now - contents.lastAging >= interval else { return nil }
      contents.lastAging = now
      let before = contents.cache
      contents.cache.age()
      contents.encoded = []
      return before
    }
    if let dropped { Disposal.release(dropped) }
  }
}
