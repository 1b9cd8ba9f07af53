import NIOCore

/// The streams of events with which servers keep a client agent's entries current.
package protocol EventStreams: Sendable {
  /// False for a while after the servers have turned out not to support streaming.
  var isSupported: Bool { get }
  var openCount: Int { get }
  /// - Parameter index: a server that has not reached it catches up before it answers.
  func stream(of service: StreamedService, _ options: QueryOptions, notBefore index: UInt64) -> any EventStream
  func shutdown()
}

package typealias StreamedService = (name: String, connect: Bool, peer: String)

package protocol EventStream: Sendable {
  /// Continues where the stream last ended, and reports on any thread until it fails or is cancelled.
  func open(_ report: @escaping @Sendable (CacheUpdate) -> Void) -> (any PendingQuery)?
}

/// What an entry hears from the stream or query that keeps it current.
package enum CacheUpdate: Sendable {
  /// `isReplacement` means that the value has changed although the index has not, as it does with the token's permissions.
  case answer(UntypedAnswer, isReplacement: Bool = false)
  /// A stream chooses the pause before its next attempt.
  case failed(ServerError, retryIn: TimeAmount? = nil)
  /// The servers have no stream for this question and token.
  case unsupported
}
