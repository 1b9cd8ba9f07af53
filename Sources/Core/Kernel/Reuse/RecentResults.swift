import ProconsulSystem
import NIOCore
import ProconsulStore
import Synchronization

/// Results that are expensive to make, kept while they are used, such as encoded responses.
///
/// Nothing is ever invalidated. A result retains the rows in its key, so their identities cannot be reused, and a changed
/// row yields another key.
package final class RecentResults: Sendable {
  package typealias Value = any AnyObject & Sendable

  package struct Key: Hashable, Sendable {
    /// There may be 100,000 rows, and a key is looked up several times.
    package let digest: Int
    private let variant: Int
    private let rows: [ObjectIdentifier]

    /// - Parameter variant: tells apart the results that are made of the same rows.
    package init(variant: Int, of value: some CacheableElement) {
      var rows: [ObjectIdentifier] = []
      value.appendRows(to: &rows)
      self.init(variant: variant, rows: rows)
    }

    init(variant: Int, rows: [ObjectIdentifier]) {
      self.variant = variant
      self.rows = rows
      // Callers cannot choose addresses, so a multiplication by an odd number mixes them well enough.
      digest = rows.reduce(variant) { ($0 ^ $0 >> 32 ^ Int(bitPattern: $1)) &* 0x2545_F491_4F6C_DD1D }
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(digest) }

    fileprivate var size: Int { rows.capacity * MemoryLayout<ObjectIdentifier>.size }
  }

  private struct Entry {
    let value: Value
    let size: Int
    /// Whether it was stored or found since the last sweep.
    var isUsed = true
  }

  private struct State {
    var entries: [Key: Entry] = [:]
    var size = 0
    var isSweepScheduled = false

    /// Removes entries that meet a condition, until all others have at most `target` bytes.
    mutating func remove(downTo target: Int, where condition: (Entry) -> Bool) -> [Entry] {
      var keys: [Key] = []
      for (key, entry) in entries where size > target && condition(entry) {
        size -= entry.size
        keys.append(key)
      }
      return keys.compactMap { entries.removeValue(forKey: $0) }
    }

    mutating func markUnused() {
      for place in entries.values.indices { entries.values[place].isUsed = false }
    }
  }

  /// Bytes that an entry costs besides its key and value.
  private static let overhead = 256
  /// Bytes above which dropped entries are freed on another thread.
  private static let longRelease = 4 << 20
  private static let shortcutCount = 2048

  private let limit: Int
  private let sweepInterval: TimeAmount
  private let state = Mutex(State())
  /// A per-thread table of recent hits, indexed by the key's digest. A hit here takes no contended lock. The table
  /// holds only entries that are marked as used, and it is filled and emptied under the lock of `state`.
  private let shortcuts = Striped<[(key: Key, value: Value)?]>([])

  /// - Parameters:
  ///   - limit: bytes of all entries together.
  ///   - sweepInterval: an unused entry is dropped after one to two of these.
  package init(limit: Int, sweepInterval: TimeAmount) {
    self.limit = limit
    self.sweepInterval = sweepInterval
  }

  package var count: Int { state.withLock { $0.entries.count } }

  package func find(_ key: Key) -> Value? {
    let slot = Self.shortcut(of: key)
    let known = shortcuts.withOwn { shortcuts -> Value? in
      guard !shortcuts.isEmpty, let shortcut = shortcuts[slot], shortcut.key == key else { return nil }
      return shortcut.value
    }
    if let known { return known }
    return state.withLock { state in
      guard let place = state.entries.index(forKey: key) else { return nil }
      state.entries.values[place].isUsed = true
      let value = state.entries.values[place].value
      shortcuts.withOwn { shortcuts in
        if shortcuts.isEmpty { shortcuts = Array(repeating: nil, count: Self.shortcutCount) }
        shortcuts[slot] = (state.entries.keys[place], value)
      }
      return value
    }
  }

  /// The slot for a key. It uses the digest's high bits, which the digest's final multiplication mixes best.
  private static func shortcut(of key: Key) -> Int { key.digest >> 40 & (shortcutCount - 1) }

  private func markUnused(_ state: inout State) {
    state.markUnused()
    shortcuts.updateAll { $0 = [] }
  }

  /// Stores a result, unless it alone exceeds the limit.
  ///
  /// - Parameters:
  ///   - value: must retain the rows of `key`.
  ///   - size: its bytes.
  ///   - loop: runs the next sweep.
  package func store(_ value: Value, _ key: Key, size: Int, on loop: any EventLoop) {
    let entry = Entry(value: value, size: size + key.size + Self.overhead)
    let (dropped, needsSweep) = state.withLock { state in
      var dropped = state.entries.removeValue(forKey: key).map { [$0] } ?? []
      state.size -= dropped.first?.size ?? 0
      if !dropped.isEmpty { shortcuts.updateAll { if !$0.isEmpty { $0[Self.shortcut(of: key)] = nil } } }
      guard entry.size <= limit else { return (dropped, false) }
      if state.size + entry.size > limit {
        // An eighth is freed at once, so that not every new entry has to look at all others.
        let target = limit - max(entry.size, limit / 8)
        dropped += state.remove(downTo: target) { !$0.isUsed }
        dropped += state.remove(downTo: target) { _ in true }
        markUnused(&state)
      }
      state.entries[key] = entry
      state.size += entry.size
      defer { state.isSweepScheduled = true }
      return (dropped, !state.isSweepScheduled)
    }
    Self.release(dropped)
    if needsSweep { sweepLater(on: loop) }
  }

  private func sweepLater(on loop: any EventLoop) {
    loop.scheduleTask(in: sweepInterval) { [weak self] in self?.sweep(on: loop) }
  }

  private func sweep(on loop: any EventLoop) {
    let (dropped, continues) = state.withLock { state in
      let dropped = state.remove(downTo: 0) { !$0.isUsed }
      markUnused(&state)
      if state.entries.isEmpty { state = State() }
      return (dropped, state.isSweepScheduled)
    }
    Self.release(dropped)
    if continues { sweepLater(on: loop) }
  }

  private static func release(_ dropped: [Entry]) {
    if dropped.reduce(0, { $0 + $1.size }) > longRelease { Disposal.release(dropped) }
  }
}
