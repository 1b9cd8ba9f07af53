import Basics
import Synchronization

/// Until when this server may act as the leader of a term.
///
/// The consensus thread extends the lease whenever a quorum has answered. Other threads compare it with the clock, so it runs out
/// by itself if that thread is stuck. Without a lock, because every read checks it.
package final class LeaderLease: Sendable {
  private let term = Atomic<Term>(0)
  /// Monotonic nanoseconds; 0 without a lease, the maximum for the only voter.
  private let end = Atomic<UInt64>(0)

  package init() {}

  /// - Parameter now: the monotonic clock; the only voter does not read it.
  package func holds(in wanted: Term, now: () -> UInt64 = MonotonicClock.now) -> Bool {
    let end = end.load(ordering: .acquiring)
    guard term.load(ordering: .acquiring) == wanted else { return false }
    return end == .max || now() < end
  }

  /// Called by one thread only.
  func update(from replica: Replica) {
    // The term first: a thread that sees the new end also sees the term that it belongs to.
    term.store(replica.core.term, ordering: .releasing)
    let leaseEnd = replica.failure == nil ? replica.inspect { $0.leaseEnd } : nil
    end.store(leaseEnd?.nanoseconds ?? 0, ordering: .releasing)
  }
}
