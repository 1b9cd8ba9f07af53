import ProconsulSystem
import Basics
import Model
import Synchronization

/// # Store
///
/// The replicated state in memory: tables over persistent radix trees (`Radix`, `Tables`), changed by one writer in transactions,
/// read without locks in immutable versions, and watched (`Watches`). Subjects declare the tables. This module knows nothing of
/// their contents, the log, other servers, requests or permissions.

/// The current version of the state, which transactions replace.
package final class StateStore: Sendable {
  /// New versions are created under `writer` and published under `published`.
  private let writer = Mutex(Shrinkage())
  private let published: Mutex<StateSnapshot>
  private let hub: WatchHub
  /// Returns monotonic nanoseconds, for values in the state that are not replicated.
  package let clock: @Sendable () -> UInt64

  package init(now: @escaping @Sendable () -> UInt64 = MonotonicClock.now) {
    clock = now
    let empty = StateSnapshot()
    published = Mutex(empty)
    hub = WatchHub(empty)
  }

  /// The latest published version.
  package var current: StateSnapshot { published.withLock { $0 } }

  // MARK: Writing

  /// Runs operations in one transaction, publishes the result as one version and wakes the affected watches. If `body` throws,
  /// nothing changes. A batch of log entries is cheapest as one transaction.
  package func write<Result, Failure: Error>(
    _ body: (inout StateTransaction) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    let outcome = writer.withLock { shrinkage in
      do throws(Failure) {
        var transaction = StateTransaction(current, clock: clock)
        let result = try body(&transaction)
        return Swift.Result<(Result, [StateWatch]), Failure>.success((result, publish(&transaction, &shrinkage)))
      } catch {
        return .failure(error)
      }
    }
    let (result, woken) = try outcome.get()
    for watch in woken { watch.wake(false) }
    return result
  }

  private func publish(_ transaction: inout StateTransaction, _ shrinkage: inout Shrinkage) -> [StateWatch] {
    let changes = transaction.changes
    return publish(transaction.snapshot(), changes, &shrinkage)
  }

  private func publish(_ version: StateSnapshot, _ changes: [Change], _ shrinkage: inout Shrinkage) -> [StateWatch] {
    // Retained, so that its exclusive rows are not deallocated while readers wait for the next version.
    let before = current
    checkInvariant(
      version.generation > before.generation || version.appliedIndex >= before.appliedIndex,
      "only a restore lowers the index")
    let woken = hub.publish(version, changes) { published.withLock { $0 = version } }
    let rows = version.tables.rowCount
    if shrinkage.rows - rows >= Self.manyRows { Disposal.release((before, changes)) }
    if shrinkage.isWorthReturning(rows: rows) { Disposal.returnMemory() }
    return woken
  }

  /// Deallocating more rows than this would delay the next write.
  private static let manyRows = 1000

  /// Replaces the whole state, to restore a snapshot, and wakes all watches.
  package func replace(with restored: RestoredState) {
    let woken = writer.withLock { shrinkage in
      // The next version shares none of its rows.
      Disposal.release(current)
      Disposal.returnMemory()
      let version = StateSnapshot(
        tables: restored.tables, appliedIndex: restored.lastIndex, generation: current.generation &+ 1)
      return publish(version, [.everything], &shrinkage)
    }
    for watch in woken { watch.wake(true) }
  }

  /// Tells all watches that the state was replaced, so that their readers start again.
  package func restartReaders() {
    let woken = writer.withLock { shrinkage in
      let state = current
      let version = StateSnapshot(
        tables: state.tables, appliedIndex: state.appliedIndex, generation: state.generation &+ 1)
      return publish(version, [.everything], &shrinkage)
    }
    for watch in woken { watch.wake(true) }
  }

  // MARK: Waiting

  /// Watches parts of the state for changes.
  ///
  /// - Parameters:
  ///   - points: the `watch` of a query result.
  ///   - seen: the version that the query used.
  ///   - wake: called once, without locks, on the writer's thread; must not block. Its argument tells whether the whole state
  ///     was replaced (restored), so that indexes may have decreased.
  /// - Returns: nil if something may have changed after `seen`: run the query again. `wake` is not called then.
  package func register(
    _ points: [WatchPoint], seen: StateSnapshot, _ wake: @escaping @Sendable (Bool) -> Void
  ) -> StateWatch? {
    if seen.scope.isDefault { return hub.register(points, seen: seen, wake) }
    return hub.register(points.map { $0.in(seen.scope) }, seen: seen.in(.default), wake)
  }

  /// Cancels a watch. A concurrent wake may still arrive.
  package func cancel(_ watch: StateWatch) { hub.cancel(watch) }

  /// Number of watches.
  package var watchCount: Int { hub.count }
}
