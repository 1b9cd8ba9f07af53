// Persists the commit index. Raft does not require this, but without it a server that starts while there is no leader
// would have only the state of its last snapshot, and would honour tokens that were deleted since.

import Synchronization

struct StoredCommit: Sendable {
  /// The minimum time between two writes, in nanoseconds.
  static let interval: UInt64 = 1_000_000_000

  var index: LogIndex
  var nextWriteAt: MonotonicInstant
  var isBeingWritten = false
}

extension Replica {
  /// Stores the commit index if it has advanced. No timer is needed: servers exchange messages many times a second, and
  /// a server without peers commits its own log when it starts.
  func storeCommitIfDue() {
    let index = min(core.commitIndex, core.log.durableIndex)
    guard index > storedCommit.index, storedCommit.nextWriteAt <= now, !storedCommit.isBeingWritten,
      core.membership.latest.servers.count > 1, let file = storage.commit, let term = core.log.term(at: index)
    else { return }
    storedCommit = StoredCommit(index: index, nextWriteAt: now + StoredCommit.interval, isBeingWritten: true)
    emit(job: { [post] in
      // A failure is ignored: the older position is still valid, and the log reports a failing disk.
      try? file.store(index: index, term: term)
      post(.commitStored)
    })
  }

  /// Applies the entries after the state machine's snapshot.
  static func replay(
    through last: LogIndex, from log: any LogStorage, on machine: any StateMachine, _ progress: ApplyProgress
  ) throws(StorageError) {
    var applied = progress.index.load(ordering: .acquiring)
    while applied < last {
      let entries = try log.entries(first: applied + 1, last: last, bytesMax: 1 << 20)
      guard let reached = entries.last else { throw .missing(path: "log entry \(applied + 1)") }
      var results: [any Sendable] = []
      machine.apply(entries[...], results: &results)
      applied = reached.index
      progress.term.store(reached.term, ordering: .releasing)
      progress.index.store(applied, ordering: .releasing)
    }
  }
}
