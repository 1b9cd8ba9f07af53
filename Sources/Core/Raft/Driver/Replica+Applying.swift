// Submits committed entries to the state machine.

import Synchronization

extension Replica {
  /// Submits committed entries, as many as may be queued for the state machine.
  func submitCommitted() {
    while submittedIndex < core.commitIndex, failure == nil, maySubmitMore() {
      var last = core.commitIndex
      if let notice = leadershipNotice, notice.index > submittedIndex { last = min(last, notice.index) }
      var (entries, completions) = cache.take(first: submittedIndex + 1, last: last)
      if entries.isEmpty {
        if let first = cache.firstIndex, first > submittedIndex + 1 { last = min(last, first - 1) }
        do throws(StorageError) {
          entries = try storage.log.entries(first: submittedIndex + 1, last: last, bytesMax: 1 << 20)[...]
          completions = []
        } catch {
          return fail(.storage(error))
        }
      }
      guard let reached = entries.last?.index else { return fail(.storage(.missing(path: "log entry \(last)"))) }
      progress.pendingBytes.add(entries.reduce(0) { $0 + $1.cost }, ordering: .acquiringAndReleasing)
      submittedIndex = reached
      if header.cluster.isEmpty { learnCluster(from: entries) }
      emit(.entries(entries, completions: completions))
      if let notice = leadershipNotice, notice.index == reached {
        leadershipNotice = nil
        reportedLeader = true
        emit(.leadership(.gained(term: notice.term)))
      }
    }
    releaseConfirmed()
    let keep = core.membership.latest.servers.count > 1 ? options.limits.cacheBytesMax : 0
    cache.trim(through: min(submittedIndex, core.log.durableIndex), bytesMax: keep)
  }

  /// Whether more entries may be queued; if not, the apply thread reports when they may.
  func maySubmitMore() -> Bool {
    if progress.pendingBytes.load(ordering: .acquiring) < options.limits.applyBytesMax { return true }
    progress.isAwaited.store(true, ordering: .sequentiallyConsistent)
    // Check again: the apply thread may have finished before it saw the flag.
    return progress.pendingBytes.load(ordering: .sequentiallyConsistent) < options.limits.applyBytesMax
  }

  func releaseConfirmed() {
    guard !confirmed.isEmpty else { return }
    let ready = confirmed.filter { $0.index <= submittedIndex }.map { $0.completion }
    guard !ready.isEmpty else { return }
    confirmed.removeAll { $0.index <= submittedIndex }
    emit(.call { for completion in ready { completion(.success(())) } })
  }
}
