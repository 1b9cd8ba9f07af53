/// What a server has lost, as bounds on the log that it had. Raft is safe only while servers keep their promises, so a server
/// votes as if it still had the longest log that it may have acknowledged.
package struct StorageLoss: Sendable, Equatable {
  /// The log is known to have reached this position, or the entry there is known to be committed. No leader may have less.
  var certain: LogPosition
  /// The server has acknowledged nothing beyond this position. What lies between the two may be a write that a crash tore, which
  /// nobody else may have. The index is the maximum if only the term is known.
  var possible: LogPosition
  /// Whether the server may have been in a later term, or voted in this one.
  var includesVotes = false
  /// Whether a manual recovery has accepted a damaged log. That log may be much shorter than another recovered one, so the
  /// server only yields until the cluster has had a leader.
  var isRecovery = false

  /// An empty disk. A new server cannot tell that it is new, so this holds for it, too.
  static let everything = StorageLoss(certain: .start, possible: .unknown, includesVotes: true)

  /// Whether the server cannot tell by itself when it has caught up. A leader has to readmit it.
  var isUnbounded: Bool { includesVotes || possible.index == .max }

  func combined(with other: StorageLoss) -> StorageLoss {
    StorageLoss(
      certain: max(certain, other.certain), possible: max(possible, other.possible),
      includesVotes: includesVotes || other.includesVotes)
  }
}

/// For each server, the highest committed index that it is known to have stored. A server whose own log is shorter has been
/// started from an old copy of its disk.
package typealias AcknowledgedIndexes = [ServerID: LogIndex]
