/// One position of the replicated log.
package struct LogEntry: Sendable, Equatable {
  /// Raw values are those on the wire and on disk.
  package enum Kind: UInt8, Sendable {
    /// A command for the state machine.
    case command = 0
    /// First entry of a leader's term (the paper, section 8).
    case noop = 1
    /// Membership changes of an older protocol version: stored if received, but without effect.
    case addPeerDeprecated = 2
    case removePeerDeprecated = 3
    /// Completes when everything before it has been applied.
    case barrier = 4
    /// A `RaftConfiguration`; takes effect when appended.
    case configuration = 5
  }

  package var index: LogIndex
  package var term: Term
  package var kind: Kind
  package var data: [UInt8]
  /// Opaque bytes beside the command (chunking, log verification); empty for most entries.
  package var extensions: [UInt8]
  /// The leader's wall clock when it appended the entry.
  package var appendedAt: WallTime

  package init(
    index: LogIndex, term: Term, kind: Kind, data: [UInt8] = [], extensions: [UInt8] = [],
    appendedAt: WallTime = .unset
  ) {
    self.index = index
    self.term = term
    self.kind = kind
    self.data = data
    self.extensions = extensions
    self.appendedAt = appendedAt
  }

  /// Approximate size in memory, counted against the limits of batches and caches.
  var cost: Int { data.count &+ extensions.count &+ 96 }
}
