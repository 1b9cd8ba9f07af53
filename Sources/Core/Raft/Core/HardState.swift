/// Term and vote, which must survive restarts (the paper, figure 2, "persistent state").
package struct HardState: Sendable, Equatable {
  package var term: Term = 0
  /// Id of the candidate that received this term's vote. An address would not do: another candidate may take it over and win
  /// the same term. (Earlier releases stored the address; it matches no id, so that vote counts as used.)
  package var votedFor: ServerID?
  /// Set from the moment that the server finds something missing on its disk, until it has caught up.
  package var loss: StorageLoss?

  // Markers stored instead of a candidate:

  /// After `RaftEffect.discardLog`: log and snapshots must be discarded before use.
  static let discardsLog = "(discards its log)"
  /// The server may have voted in this term before it lost its state.
  static let spentVote = "(vote is spent)"

  var isIncomplete: Bool { loss != nil }

  /// Whether the server never voted or committed anything, as far as this state tells.
  var isUntouched: Bool { term <= 1 && votedFor == nil && loss == nil }

  mutating func record(_ new: StorageLoss) { loss = loss.map { $0.combined(with: new) } ?? new }
}
