import Synchronization

/// A registered watch. It fires at most once.
package final class StateWatch: Sendable {
  package let points: [WatchPoint]
  let wake: @Sendable (Bool) -> Void
  private let isWaiting = Atomic(true)

  package init(_ points: [WatchPoint], wake: @escaping @Sendable (Bool) -> Void) {
    self.points = points
    self.wake = wake
  }

  /// Returns true for the first caller only.
  func claim() -> Bool { isWaiting.exchange(false, ordering: .relaxed) }
}

/// The current version of the state and the watches for the next one. Publishing and registering exclude each other, so that no
/// change is missed between reading and watching.
final class WatchHub: Sendable {
  private struct Contents {
    var current: StateSnapshot
    var registry = WatchRegistry()
  }
  private let contents: Mutex<Contents>

  init(_ initial: StateSnapshot) { contents = Mutex(Contents(current: initial)) }

  var count: Int { contents.withLock { $0.registry.count } }

  /// Registers a watch. Returns nil if one of the points has changed since `seen`, or the whole state was replaced.
  func register(_ points: [WatchPoint], seen: StateSnapshot, _ wake: @escaping @Sendable (Bool) -> Void) -> StateWatch?
  {
    let watch = StateWatch(points, wake: wake)
    return contents.withLock { contents in
      let current = contents.current
      // Across generations, equal indexes do not imply equal contents.
      if current.generation != seen.generation { return nil }
      if !(current === seen), points.contains(where: { $0.differs(seen.tables, current.tables) }) { return nil }
      contents.registry.insert(watch)
      return watch
    }
  }

  func cancel(_ watch: StateWatch) { contents.withLock { $0.registry.remove(watch) } }

  /// Publishes a version and returns the watches to wake; `show` makes it visible to readers.
  func publish(_ version: StateSnapshot, _ changes: [Change], show: () -> Void) -> [StateWatch] {
    contents.withLock { contents in
      contents.current = version
      show()
      return contents.registry.take(changes)
    }
  }
}
