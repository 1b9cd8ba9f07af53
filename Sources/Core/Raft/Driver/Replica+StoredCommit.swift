// Persists the commit index. Raft does not require this, but without it a server that starts while there is no leader
// would have only the state of its last snapshot, and would honour tokens that were deleted since. It also proves that entries
// were on the disk, in case they are missing at the next start.

import Synchronization

struct StoredCommit: Sendable {
  /// The minimum time between two writes, in nanoseconds.
  static let interval: UInt64 = 1_000_000_000

  var content: CommitFile.Content
  var exists: Bool
  var nextWriteAt: MonotonicInstant
  var isBeingWritten = false
  /// Whether there may be news for the file.
  var isOutdated = false

  var nextDeadline: MonotonicInstant { isOutdated && !isBeingWritten ? nextWriteAt : .never }
}

extension Replica {
  /// The commit index never goes back in the file, even while this server fetches what it has lost.
  private var currentCommit: CommitFile.Content {
    var content = storedCommit.content
    let index = min(core.commitIndex, core.log.durableIndex)
    if let term = core.log.term(at: index) {
      content.position = max(content.position, LogPosition(index: index, term: term))
    }
    let isAlone = core.membership.latest.servers.count == 1 && core.isLeader
    content.acknowledged = isAlone ? [options.id: content.position.index] : core.acknowledged
    return content
  }

  func storeCommitIfDue() {
    guard let file = storage.commit else { return }
    storedCommit.isOutdated = true
    guard storedCommit.nextWriteAt <= now, !storedCommit.isBeingWritten else { return }
    storedCommit.isOutdated = false
    let content = currentCommit
    guard content != storedCommit.content else { return }
    storedCommit.content = content
    storedCommit.nextWriteAt = now + StoredCommit.interval
    storedCommit.isBeingWritten = true
    emit(job: { [post, log = storage.log] in
      log.verifyPresence()
      // After a failure, the older position is still valid, and the log reports a failing disk.
      post(.commitStored(hasSucceeded: (try? file.store(content)) != nil))
    })
  }

  /// Before a clean stop, so that the next start applies all that was applied before.
  func storeLastCommit() {
    let content = currentCommit
    if failure == nil, content != CommitFile.Content() { try? storage.commit?.store(content, isLast: true) }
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
