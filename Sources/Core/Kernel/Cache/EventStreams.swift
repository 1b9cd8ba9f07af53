import NIOCore

/// The streams of events with which servers keep a client agent's entries current.
package protocol EventStreams: Sendable {
  /// False for a while after the servers have turned out not to support streaming.
  var isSupported: Bool { get }
  var openCount: Int { get }
  /// - Parameter index: the minimum index. A server that has not reached it catches up before it responds.
  func stream(of service: StreamedService, _ options: QueryOptions, notBefore index: UInt64) -> any EventStream
  func shutdown()
}

package typealias StreamedService = (name: String, connect: Bool, peer: String)

package protocol EventStream: Sendable {
  /// Resumes the stream where it last ended. Calls `report` on any thread until the stream fails or is cancelled.
  func open(_ report: @escaping @Sendable (CacheUpdate) -> Void) -> (any PendingQuery)?
}

/// An update from the stream or query that keeps an entry current.
package enum CacheUpdate: Sendable {
  /// `isReplacement` means that the value has changed but the index has not, as when the token's permissions change.
  case answer(UntypedAnswer, isReplacement: Bool = false)
  /// A stream chooses the pause before its next attempt.
  case failed(ServerError, retryIn: TimeAmount? = nil)
  /// The servers have no stream for this query and token.
  case unsupported
}
