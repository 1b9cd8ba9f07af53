import NIOCore

/// Queued work, served round-robin by caller. A value: time is passed in as monotonic nanoseconds.
struct FairQueue<Job> {
  private var waiting: [Int: CircularBuffer<(job: Job, since: UInt64)>] = [:]
  /// The callers with waiting work, the next one first.
  private var turns = CircularBuffer<Int>()

  /// - Returns: false, without adding it, if the caller's earlier work has waited longer than `delayMax`.
  mutating func add(_ job: Job, for caller: Int, delayMax: UInt64, now: UInt64) -> Bool {
    if let oldest = waiting[caller]?.first {
      guard now &- oldest.since <= delayMax else { return false }
    } else {
      turns.append(caller)
    }
    waiting[caller, default: CircularBuffer()].append((job, now))
    return true
  }

  mutating func next() -> Job? {
    guard let caller = turns.popFirst(), let first = waiting[caller]?.popFirst() else { return nil }
    if waiting[caller]?.isEmpty == true { waiting[caller] = nil } else { turns.append(caller) }
    return first.job
  }
}
