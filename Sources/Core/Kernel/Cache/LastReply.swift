import Model
import Synchronization

/// The last reply that a server sent for an entry. If the reply has not changed, the server only confirms its digest
/// (wire/rpc.md, section 7.5).
package final class LastReply: Sendable, Equatable {
  package typealias Content = (digest: Bytes, answer: UntypedAnswer)

  private let state = Mutex<Content?>(nil)
  private let encodedRequest = Mutex<(any AnyObject & Sendable)?>(nil)

  package var content: Content? {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }

  /// The last encoded request that asked for a confirmation. Only the transport knows its type.
  package var request: (any AnyObject & Sendable)? {
    get { encodedRequest.withLock { $0 } }
    set { encodedRequest.withLock { $0 = newValue } }
  }

  package static func == (a: LastReply, b: LastReply) -> Bool { a === b }
}
