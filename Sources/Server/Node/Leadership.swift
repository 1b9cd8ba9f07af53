import Basics
import ProconsulRaft
import Synchronization

/// Whether this server may act as the leader: it has applied all entries of earlier terms, and its lease holds. Notifies observers.
final class Leadership: Sendable {
  let lease = LeaderLease()
  /// The term in which leadership was gained; 0 after it was lost. Outside the lock, because every read checks it.
  private let term = Atomic<Term>(0)
  private let now: @Sendable () -> UInt64
  /// Called whenever this server becomes leader.
  private let observers = Mutex<[@Sendable () -> Void]>([])

  /// - Parameter now: Raft's clock, in nanoseconds.
  init(now: @escaping @Sendable () -> UInt64 = MonotonicClock.now) { self.now = now }

  var isLeading: Bool {
    let term = term.load(ordering: .acquiring)
    return term != 0 && lease.holds(in: term, now: now)
  }

  /// Whether the last reported change was gaining leadership. The lease may have expired since.
  var wasAcquired: Bool { term.load(ordering: .acquiring) != 0 }

  /// The current term of leadership; nil unless `wasAcquired`.
  var currentTerm: Term? {
    let term = term.load(ordering: .acquiring)
    return term == 0 ? nil : term
  }

  func acquired(term gained: Term) {
    let observers = observers.withLock { observers in
      term.store(gained, ordering: .releasing)
      return observers
    }
    for observer in observers { observer() }
  }

  func lost() { observers.withLock { _ in term.store(0, ordering: .releasing) } }

  /// Calls `observer` whenever this server becomes leader, and immediately if it already is, so that no change is missed.
  func observe(_ observer: @escaping @Sendable () -> Void) {
    let isLeading = observers.withLock { observers in
      observers.append(observer)
      return wasAcquired
    }
    if isLeading { observer() }
  }
}
