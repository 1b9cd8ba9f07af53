import HeapModule
import Model

/// Determines when sessions expire. A pure core: time is passed in.
///
/// The leader waits for twice the TTL, so that neither a slow network nor a leader election ends the session of a client that
/// renews in time (Consul documentation, "Session TTL").
struct SessionExpiry {
  private struct Entry: Comparable {
    let deadline: UInt64
    let id: String
    static func < (a: Entry, b: Entry) -> Bool { (a.deadline, a.id) < (b.deadline, b.id) }
  }

  /// The current deadline of each session, in monotonic nanoseconds.
  private var deadlines: [String: UInt64] = [:]
  /// May contain outdated entries, which are dropped when they reach the top.
  private var queue = Heap<Entry>()

  var isEmpty: Bool { deadlines.isEmpty }
  var count: Int { deadlines.count }

  /// Starts or restarts the TTL of a session. A TTL of zero never expires.
  mutating func arm(_ id: String, ttl: GoDuration, now: UInt64) {
    guard ttl.nanoseconds > 0 else { return }
    let (span, overflow) = UInt64(ttl.nanoseconds).multipliedReportingOverflow(by: 2)
    let deadline = now.addingReportingOverflow(overflow ? .max : span)
    let entry = Entry(deadline: deadline.overflow ? .max : deadline.partialValue, id: id)
    deadlines[id] = entry.deadline
    queue.insert(entry)
    if queue.count > 64, queue.count > 4 * deadlines.count { rebuild() }
  }

  mutating func disarm(_ id: String) { deadlines[id] = nil }

  mutating func removeAll() {
    deadlines = [:]
    queue = Heap()
  }

  /// The next time at which a session may expire.
  mutating func nextDeadline() -> UInt64? {
    dropOutdated()
    return queue.min?.deadline
  }

  /// Removes and returns the expired sessions.
  mutating func expired(now: UInt64) -> [String] {
    var ended: [String] = []
    dropOutdated()
    while let first = queue.min, first.deadline <= now {
      queue.removeMin()
      deadlines[first.id] = nil
      ended.append(first.id)
      dropOutdated()
    }
    return ended
  }

  private mutating func dropOutdated() {
    while let first = queue.min, deadlines[first.id] != first.deadline { queue.removeMin() }
  }

  private mutating func rebuild() {
    queue = Heap(deadlines.map { Entry(deadline: $0.value, id: $0.key) })
  }
}
