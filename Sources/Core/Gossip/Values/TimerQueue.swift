import HeapModule

/// Timers by deadline, in order of scheduling for equal deadlines. Timers are never cancelled: the handler checks whether a
/// timer is still relevant.
struct TimerQueue<Timer: Sendable>: Sendable {
  private struct Entry: Comparable, Sendable {
    var deadline: GossipInstant
    var order: UInt64
    var timer: Timer

    static func < (a: Entry, b: Entry) -> Bool { (a.deadline, a.order) < (b.deadline, b.order) }
    static func == (a: Entry, b: Entry) -> Bool { a.order == b.order }
  }

  private var entries = Heap<Entry>()
  private var scheduled: UInt64 = 0

  var next: GossipInstant? { entries.min?.deadline }

  mutating func schedule(_ timer: Timer, at deadline: GossipInstant) {
    scheduled &+= 1
    entries.insert(Entry(deadline: deadline, order: scheduled, timer: timer))
  }

  /// Removes and returns one due timer.
  mutating func pop(_ now: GossipInstant) -> Timer? {
    guard let next, next <= now else { return nil }
    return entries.popMin()?.timer
  }
}
