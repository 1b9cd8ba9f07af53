import Basics
import Synchronization

/// Work that one of Raft's threads has begun and not finished.
package struct RaftStall: Sendable, Equatable {
  package enum Work: String, Sendable {
    /// Writing and syncing the log.
    case disk
    /// Applying entries to the state machine.
    case apply
    /// An iteration of the consensus thread, which includes storing a vote and reading old entries.
    case consensus
  }

  package var work: Work
  package var duration: Duration

  package init(_ work: Work, for duration: Duration) {
    self.work = work
    self.duration = duration
  }
}

/// When a thread started its current piece of work. Readable from other threads.
final class BusyTime: Sendable {
  /// Monotonic nanoseconds; 0 while idle.
  private let start = Atomic<UInt64>(0)

  func begin(at now: UInt64 = MonotonicClock.now()) { start.store(now, ordering: .relaxed) }
  func end() { start.store(0, ordering: .relaxed) }

  func duration(at now: MonotonicInstant) -> Duration {
    let start = start.load(ordering: .relaxed)
    return start == 0 ? .zero : now.duration(since: MonotonicInstant(nanoseconds: start))
  }
}

extension RaftNode {
  /// The work that has taken at least `limit` so far. The disk and the state machine come first, because the consensus thread of
  /// a single server does their work itself.
  package func stall(longerThan limit: Duration) -> RaftStall? {
    let now = SystemClock.now()
    let stalls = [
      RaftStall(.disk, for: writer.busy.duration(at: now)),
      RaftStall(.apply, for: executor.applying.duration(at: now)),
      RaftStall(.consensus, for: busy.duration(at: now)),
    ]
    return stalls.first { $0.duration >= limit }
  }
}
