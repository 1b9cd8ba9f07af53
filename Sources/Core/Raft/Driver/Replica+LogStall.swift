import Basics
import Logging

// A full log: writes are rejected until there is room again.

/// Why the log rejects writes, and when to retry.
struct LogStall: Sendable {
  var error: StorageError
  /// Consecutive failures so far.
  var failures: Int
  var retryAt: MonotonicInstant

  /// Delay between attempts, in nanoseconds: each may write a whole segment to the disk.
  static let backoff = Backoff(from: .milliseconds(50), upTo: .seconds(1))
}

extension Replica {
  /// When to retry the rejected writes; nil if there is nothing to wait for.
  var logRetryAt: MonotonicInstant? {
    guard let stall = logStall, stall.retryAt > now, !logQueue.isEmpty else { return nil }
    return stall.retryAt
  }

  /// Why proposals are rejected while the log has no room.
  var logObstacle: RaftError? {
    guard let stall = logStall, stall.retryAt > now || !logQueue.isEmpty, core.proposalObstacle == nil else {
      return nil
    }
    return .storage(stall.error)
  }

  /// The batch was not written, and neither are the ones after it.
  func logRefused(_ batch: LogBatch, _ error: StorageError) {
    if logStall == nil {
      options.logger.error("log storage is unavailable, rejecting writes", metadata: ["error": "\(error)"])
    }
    let failures = (logStall?.failures ?? 0) + 1
    logStall = LogStall(error: error, failures: failures, retryAt: now + LogStall.backoff.nanoseconds(after: failures))
    logQueue.putBack(batch)
    if let first = batch.firstAppended { step(.logRefused(from: first)) }
  }

  func endLogStall() {
    guard logStall != nil else { return }
    logStall = nil
    options.logger.info("log accepts writes again")
  }

  /// Fails the proposals of these entries: they will never be part of the log.
  func withdraw(from index: LogIndex) {
    let completions = cache.truncate(from: index)
    logQueue.withdrawEntries()
    emit(.fail(completions, logStall.map { .storage($0.error) } ?? .leadershipLost))
  }
}
