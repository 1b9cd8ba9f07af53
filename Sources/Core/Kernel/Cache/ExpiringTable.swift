import NIOCore

/// How many entries an `ExpiringTable` keeps, and for how long.
package struct Retention: Sendable {
  /// Maximum number of entries. Only those that are in demand may exceed it.
  package var countMax: Int
  /// An entry is idle once it has not been used for this long.
  package var idleTime: TimeAmount
  /// Maximum number of idle entries.
  package var idleMax: Int
  /// How long an unused entry is kept at most; nil for as long as there is room.
  package var lifetime: TimeAmount?
  /// The time between two sweeps. An entry may be kept for up to twice this long after its time is over.
  package var sweepInterval = TimeAmount.seconds(30)

  package init(countMax: Int, idleTime: TimeAmount, idleMax: Int, lifetime: TimeAmount? = nil) {
    self.countMax = countMax
    self.idleTime = idleTime
    self.idleMax = idleMax
    self.lifetime = lifetime
  }
}

/// What the owner of an `ExpiringTable` knows about an entry, besides its last use.
package enum EntryStanding: Sendable, Equatable {
  /// Something depends on it now, such as a waiting request. That counts as a use, and it is never evicted.
  case inDemand
  case ordinary
  /// Like `ordinary`, but with a shorter lifetime.
  case expiring(after: TimeAmount)
  /// It has nothing to answer with. It is evicted before all others, and as soon as it is idle.
  case empty
}

/// A table for keys that callers choose. Its size follows what was used recently, so it levels off while names come and go, far
/// below its maximum. The least recently used entries are evicted first. A pure core: time is passed in.
///
/// A lookup reads no clock. It only numbers the use, and the next sweep notes the time.
package struct ExpiringTable<Key: Hashable, Value> {
  fileprivate struct Slot {
    var value: Value
    /// The number of its last use.
    var use: UInt64
    /// The time of the first sweep after that use.
    var usedAt = NIODeadline.distantPast
  }

  private let retention: Retention
  private var slots: [Key: Slot] = [:]
  private var uses: UInt64 = 0
  private var lastSweep = (time: NIODeadline.distantPast, uses: UInt64(0))
  /// The count at which an insertion makes room. Above `countMax` if too many were in demand, or each insertion would scan all.
  private var fullCount: Int

  package init(_ retention: Retention) {
    self.retention = retention
    fullCount = retention.countMax
  }

  package var count: Int { slots.count }
  package var values: [Value] { slots.values.map(\.value) }

  /// Looks at an entry without using it.
  package subscript(key: Key) -> Value? { slots[key]?.value }

  package mutating func use(_ key: Key) -> Value? {
    guard let index = slots.index(forKey: key) else { return nil }
    uses += 1
    slots.values[index].use = uses
    return slots.values[index].value
  }

  /// Adds or replaces an entry, which counts as a use.
  ///
  /// - Returns: the entries that were evicted to make room.
  @discardableResult
  package mutating func insert(_ value: Value, for key: Key, standing: (Value) -> EntryStanding) -> [Value] {
    let evicted = slots.count >= fullCount && slots[key] == nil ? makeRoom(standing) : []
    uses += 1
    slots[key] = Slot(value: value, use: uses)
    return evicted
  }

  package mutating func remove(_ key: Key) { slots[key] = nil }

  package mutating func removeAll() -> [Value] {
    defer { self = ExpiringTable(retention) }
    return values
  }

  package func isSweepDue(now: NIODeadline) -> Bool { now >= lastSweep.time + retention.sweepInterval }

  /// Evicts the entries that have been unused for too long, and idle ones beyond their maximum.
  @discardableResult
  package mutating func sweep(now: NIODeadline, standing: (Value) -> EntryStanding) -> [Value] {
    var expired: [Key] = []
    var idle: [(key: Key, use: UInt64)] = []
    var index = slots.startIndex
    while index != slots.endIndex {
      defer { slots.formIndex(after: &index) }
      let found = standing(slots.values[index].value)
      if found == .inDemand {
        uses += 1
        slots.values[index].use = uses
      }
      if slots.values[index].use > lastSweep.uses { slots.values[index].usedAt = now }
      let (key, slot) = slots[index]
      let unused = now - slot.usedAt
      if case .expiring(let lifetime) = found, unused >= lifetime {
        expired.append(key)
        continue
      }
      guard found != .inDemand, unused >= retention.idleTime else { continue }
      if found == .empty || retention.lifetime.map({ unused >= $0 }) == true {
        expired.append(key)
      } else {
        idle.append((key, slot.use))
      }
    }
    lastSweep = (now, uses)
    if idle.count > retention.idleMax {
      expired += idle.sorted { $0.use < $1.use }.dropLast(retention.idleMax).map(\.key)
    }
    defer { fullCount = max(retention.countMax, min(fullCount, slots.count + batch)) }
    return evict(expired)
  }

  /// The room that is made at a time, since that takes a scan of all entries.
  private var batch: Int { max(retention.countMax / 16, 1) }

  private mutating func makeRoom(_ standing: (Value) -> EntryStanding) -> [Value] {
    var candidates: [(key: Key, rank: (Int, UInt64))] = []
    // The latest are spared: their callers may be about to wait for them.
    for (key, slot) in slots where uses - slot.use >= UInt64(batch) {
      let found = standing(slot.value)
      if found != .inDemand { candidates.append((key, (found == .empty ? 0 : 1, slot.use))) }
    }
    let surplus = max(slots.count + batch - retention.countMax, 0)
    defer { fullCount = max(retention.countMax, slots.count + batch) }
    return evict(candidates.sorted { $0.rank < $1.rank }.prefix(surplus).map(\.key))
  }

  private mutating func evict(_ keys: [Key]) -> [Value] {
    let evicted = keys.compactMap { slots.removeValue(forKey: $0)?.value }
    // A dictionary never gives up capacity by itself.
    if !evicted.isEmpty, slots.capacity > 8 * slots.count { slots = Dictionary(uniqueKeysWithValues: Array(slots)) }
    return evicted
  }
}

extension ExpiringTable: Sendable where Key: Sendable, Value: Sendable {}
extension ExpiringTable.Slot: Sendable where Value: Sendable {}
