/// Determines when the tombstones of deleted keys are reaped. A pure core: time is passed in.
///
/// A tombstone prevents the index of a prefix from decreasing when its newest key is deleted. It has to outlive all blocking
/// queries that have seen the key. Deletions within one granule are reaped together, up to their highest index.
struct TombstoneExpiry {
  /// How long tombstones are kept, in nanoseconds.
  static let lifetime: UInt64 = 15 * 60 * 1_000_000_000
  /// Deletions within this time share a deadline, in nanoseconds.
  static let granularity: UInt64 = 30 * 1_000_000_000

  private struct Bin {
    let deadline: UInt64
    var index: UInt64
  }

  /// Sorted by deadline.
  private var bins: [Bin] = []

  var nextDeadline: UInt64? { bins.first?.deadline }

  /// Records a deletion that was applied at `index`.
  mutating func recordDeletion(index: UInt64, now: UInt64) {
    let granule = (now &+ Self.lifetime) / Self.granularity &+ 1
    let deadline = granule &* Self.granularity
    if let last = bins.last, last.deadline >= deadline {
      bins[bins.count - 1].index = max(last.index, index)
    } else {
      bins.append(Bin(deadline: deadline, index: index))
    }
  }

  /// Removes the expired deletions and returns their highest index.
  mutating func expired(now: UInt64) -> UInt64? {
    var highest: UInt64?
    while let first = bins.first, first.deadline <= now {
      highest = max(highest ?? 0, first.index)
      bins.removeFirst()
    }
    return highest
  }
}
