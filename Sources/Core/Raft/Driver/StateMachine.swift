/// Committed entries are applied to this. Calls never overlap (they come from the apply thread, or from the consensus thread
/// while the apply thread is idle).
package protocol StateMachine: AnyObject, Sendable {
  /// Applies consecutive entries. Appends one result per entry of kind `command`, in order, to `results`, which is initially
  /// empty. Entries of other kinds have nothing to apply; they are passed for their index and term.
  func apply(_ entries: ArraySlice<LogEntry>, results: inout [any Sendable])

  /// Captures the current state in constant time. Another thread writes it out while further entries are applied.
  func snapshot() throws -> any StateSnapshotWriter

  /// Replaces the state. If this throws, the state is unchanged.
  ///
  /// - Parameter prepared: the state already built from the same content, if any; `reader` need not be read then.
  func restore(from reader: any SnapshotReader, prepared: (any PreparedState)?) throws

  /// Whether the state is known to differ from that of the other servers. Unlike the members above, this and the
  /// following ones may be used on any thread at any time.
  var isDamaged: Bool { get }

  /// Whether the state has a data format number, so that releases without such numbers must not load its snapshots.
  var hasFormatNumber: Bool { get }

  /// Stores a copy of a state that differs from the cluster's. If this throws, the state is not replaced.
  func keepDamagedState(replacedBy snapshot: SnapshotPosition) throws
}

extension StateMachine {
  package var isDamaged: Bool { false }
  package var hasFormatNumber: Bool { false }
  package func keepDamagedState(replacedBy snapshot: SnapshotPosition) throws {}
}

/// A state built from a snapshot's content while consensus stores that content.
package protocol PreparedState: AnyObject, Sendable {}

/// The state at one index.
package protocol StateSnapshotWriter: Sendable {
  func write(to sink: any SnapshotSink) throws
}

/// Why a state machine cannot take or restore a snapshot, for state machines without their own error type.
package struct StateMachineError: Error, Sendable, CustomStringConvertible {
  package var description: String
  package init(_ description: String) { self.description = description }
}

/// A committed and applied command.
package struct Applied: Sendable {
  package var index: LogIndex
  /// What the state machine returned; `()` for entries that are not commands.
  package var result: any Sendable

  package init(index: LogIndex, result: any Sendable) {
    self.index = index
    self.result = result
  }
}

package enum LeadershipChange: Sendable, Equatable {
  /// Reported once everything committed by earlier leaders was applied.
  case gained(term: Term)
  case lost(term: Term)
}

package typealias ProposalCompletion = @Sendable (Result<Applied, RaftError>) -> Void
