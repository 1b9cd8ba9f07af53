import NIOCore
import Synchronization

/// An entry of a `SweptTable`, which has work of its own in the background.
package protocol SweptEntry: AnyObject, Sendable {
  /// Read under the table's lock.
  var standing: EntryStanding { get }
  /// Stops its work. It has left the table.
  func end()
}

/// An `ExpiringTable` for all threads, with a timer that sweeps it for as long as it has entries.
package final class SweptTable<Key: Hashable & Sendable, Entry: SweptEntry>: Sendable {
  private struct State {
    var table: ExpiringTable<Key, Entry>
    var timer: Scheduled<Void>?
  }

  private let interval: TimeAmount
  private let changed: @Sendable (_ count: Int, _ evicted: Int) -> Void
  private let state: Mutex<State>

  /// - Parameter changed: called under the lock, after entries were added or evicted.
  package init(
    _ retention: Retention, changed: @escaping @Sendable (_ count: Int, _ evicted: Int) -> Void = { _, _ in }
  ) {
    interval = retention.sweepInterval
    self.changed = changed
    state = Mutex(State(table: ExpiringTable(retention)))
  }

  package var count: Int { state.withLock { $0.table.count } }
  package var entries: [Entry] { state.withLock { $0.table.values } }

  /// Uses the entry for a key, or makes one.
  ///
  /// - Parameter loop: runs the timer, unless another loop does already.
  package func entry(_ key: Key, on loop: any EventLoop, _ make: () -> Entry) -> Entry {
    let (entry, evicted) = state.withLock { state -> (Entry, [Entry]) in
      if let found = state.table.use(key) { return (found, []) }
      let new = make()
      let evicted = state.table.insert(new, for: key, standing: \.standing)
      changed(state.table.count, evicted.count)
      if state.timer == nil { state.timer = scheduleSweep(on: loop) }
      return (new, evicted)
    }
    for entry in evicted { entry.end() }
    return entry
  }

  /// Removes an entry without ending it, unless another has taken its place.
  package func remove(_ entry: Entry, for key: Key) {
    state.withLock { state in
      if state.table[key] === entry { state.table.remove(key) }
    }
  }

  package func endAll() {
    let (entries, timer) = state.withLock { ($0.table.removeAll(), $0.timer.take()) }
    timer?.cancel()
    for entry in entries { entry.end() }
  }

  private func scheduleSweep(on loop: any EventLoop) -> Scheduled<Void> {
    loop.scheduleTask(in: interval) { [weak self] () -> Void in self?.sweep(on: loop) }
  }

  private func sweep(on loop: any EventLoop) {
    let evicted = state.withLock { state in
      let evicted = state.table.sweep(now: loop.now, standing: \.standing)
      changed(state.table.count, evicted.count)
      state.timer = state.table.count > 0 ? scheduleSweep(on: loop) : nil
      return evicted
    }
    for entry in evicted { entry.end() }
  }
}
