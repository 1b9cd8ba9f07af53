import Synchronization
import Testing

@testable import ProconsulStore

private struct Refusal: Error {}

extension StateTransaction {
  fileprivate mutating func add(_ name: String) {
    tables[Tagged.table].put(Tagged(name), owner: owner)
    notifyWatchers(ofPath: name)
  }
}

extension Tables {
  fileprivate var names: [String] { self[Tagged.table].rows.values.map(\.name) }
}

@Suite struct TransactionTests {
  private let store = StateStore()

  @Test func readersKeepTheVersionThatTheyTook() {
    store.write { $0.add("a") }
    let earlier = store.current
    store.write { transaction in
      transaction.add("b")
      #expect(store.current === earlier)
    }
    #expect(earlier.tables.names == ["a"] && store.current.tables.names == ["a", "b"])
  }

  @Test func aTransactionThatThrowsChangesNothing() {
    store.write { $0.add("a") }
    #expect(throws: Refusal.self) {
      try store.write { transaction in
        transaction.add("b")
        throw Refusal()
      }
    }
    #expect(store.current.tables.names == ["a"])
  }

  @Test func aFailedAttemptUndoesOnlyItsOwnChanges() {
    store.write { transaction in
      transaction.add("before")
      try? transaction.attempt { transaction in
        transaction.add("undone")
        throw Refusal()
      }
      transaction.add("later")
      #expect(transaction.changes.count == 2)
    }
    #expect(store.current.tables.names == ["before", "later"])
  }

  @Test func aSnapshotWithinATransactionDoesNotSeeWhatFollows() {
    store.write { transaction in
      transaction.add("a")
      let snapshot = transaction.snapshot()
      transaction.add("b")
      #expect(snapshot.tables.names == ["a"])
    }
  }

  @Test func anIndexIsNeverLoweredByABump() {
    for index: UInt64 in [7, 5] { store.write { $0.bumpIndex("kvs", to: index) } }
    #expect(store.current.tables.index(of: "kvs") == 7)
  }

  @Test func aBumpToTheSameIndexForgetsTheCachedResult() throws {
    store.write { $0.bumpIndex("kvs", to: 7) }
    let row = try #require(store.current.tables.index[exact: "kvs"])
    let first = Tagged("first")
    #expect(row.keep(first) === first && row.keep(Tagged("second")) === first)
    store.write { $0.bumpIndex("kvs", to: 7) }
    #expect(store.current.tables.index[exact: "kvs"]?.cachedResult == nil)
  }
}

@Suite final class StateWatchTests: Sendable {
  private static let rows = WatchTopic { old, new, _, _ in old[Tagged.table].rows.differs(from: new[Tagged.table].rows)
  }

  private let store = StateStore()
  /// For each wake, whether the state was replaced.
  private let recorded = Mutex<[Bool]>([])

  private var wakes: [Bool] { recorded.withLock { $0 } }

  @discardableResult
  private func watch(_ points: WatchPoint..., seen: StateSnapshot? = nil) -> StateWatch? {
    store.register(points, seen: seen ?? store.current) { isReplaced in self.recorded.withLock { $0.append(isReplaced) }
    }
  }

  private static let removal = Change.subtree(prefix: "app/", removed: Listing(["app/db/host", "app/web"]))

  @Test(arguments: [
    (WatchPoint.index("kvs"), Change.point(.index("kvs")), true),
    (.index("kvs"), .point(.index("nodes")), false),
    (.part(rows, name: "web"), .point(.part(rows, name: "web")), true),
    (.part(rows, name: "web"), .point(.part(rows, name: "web", scope: "peer")), false),
    (.path(rows, "app/web"), .path("app/web"), true),
    (.path(rows, "app"), .path("app/web"), false),
    (.pathPrefix(rows, "app/w"), .path("app/web"), true),
    (.pathPrefix(rows, ""), .path("app/web"), true),
    (.pathPrefix(rows, "app/web/"), .path("app/web"), false),
    (.pathPrefix(rows, "a"), removal, true),
    (.pathPrefix(rows, "app/db/"), removal, true),
    (.pathPrefix(rows, "app/cache/"), removal, false),
    (.path(rows, "app/web"), removal, true),
    (.path(rows, "app/cache"), removal, false),
  ])
  func aChangeWakesExactlyTheWatchesOfWhatItTouches(_ point: WatchPoint, _ change: Change, _ wakes: Bool) {
    var registry = WatchRegistry()
    registry.insert(StateWatch([point]) { _ in })
    let woken = registry.take([change])
    #expect(woken.count == (wakes ? 1 : 0) && registry.count == (wakes ? 0 : 1))
  }

  @Test func aWatchOfSeveralPointsFiresOnce() {
    watch(.path(Self.rows, "a"), .pathPrefix(Self.rows, ""), .index("kvs"))
    store.write { $0.add("a") }
    store.write { $0.bumpIndex("kvs", to: 3) }
    #expect(wakes == [false] && store.watchCount == 0)
  }

  @Test func aCancelledWatchStaysSilentAndLeavesOthersAlone() throws {
    let cancelled = try #require(watch(.path(Self.rows, "a")))
    watch(.path(Self.rows, "a"))
    store.cancel(cancelled)
    store.cancel(cancelled)
    #expect(store.watchCount == 1)
    store.write { $0.add("a") }
    #expect(wakes == [false])
  }

  @Test func aChangeBetweenReadingAndWatchingIsNotMissed() {
    let seen = store.current
    store.write { $0.add("a") }
    #expect(watch(.path(Self.rows, "a"), seen: seen) == nil)
    #expect(watch(.index("kvs"), seen: seen) != nil)
  }

  @Test func aRestoreWakesEveryWatchAndInvalidatesWhatWasRead() {
    let seen = store.current
    watch(.index("kvs"))
    watch(.path(Self.rows, "a"))
    watch(.pathPrefix(Self.rows, "b"))
    store.replace(with: RestoredState(tables: Tables(), lastIndex: 0, unknownField: nil))
    #expect(wakes == [true, true, true])
    #expect(watch(.index("kvs"), seen: seen) == nil)
  }
}
