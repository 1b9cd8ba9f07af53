import Basics
package import Model

/// A set of changes that becomes visible atomically.
package struct StateTransaction: ~Copyable {
  package var tables: Tables
  /// The index of the command being applied.
  package var index: UInt64 = 0
  /// The origin of the command being applied.
  package private(set) var origin = CommandOrigin.current
  /// When the leader logged the command being applied. It differs between servers for entries without a time, so it must stay
  /// out of the replicated tables.
  package var time = Timestamp()
  /// Who asked for the command being applied, if the command says so.
  package var author = CommandAuthor()
  package private(set) var owner = TransactionID.next()
  package private(set) var changes: [Change] = []
  /// See `StateStore.clock`.
  package let clock: @Sendable () -> UInt64
  /// A row whose dependent indexes the command at `index` has bumped already, so that operations need not repeat that.
  package var lastBump: (key: Key, index: UInt64)?
  private var appliedIndex: UInt64
  private let generation: UInt64

  private let recordsChanges: Bool

  package init(
    _ base: StateSnapshot, recordsChanges: Bool = true, clock: @escaping @Sendable () -> UInt64 = MonotonicClock.now
  ) {
    self.clock = clock
    self.recordsChanges = recordsChanges
    tables = base.tables
    appliedIndex = base.appliedIndex
    generation = base.generation
  }

  /// The state including this transaction's changes so far.
  package mutating func snapshot() -> StateSnapshot {
    // Nodes with the old id are immutable from now on.
    owner = TransactionID.next()
    return StateSnapshot(tables: tables, appliedIndex: appliedIndex, generation: generation)
  }

  /// Sets the index and the origin of the command whose operations follow.
  package mutating func beginCommand(index: UInt64, origin: CommandOrigin) {
    self.index = index
    self.origin = origin
    author = CommandAuthor()
    appliedIndex = max(appliedIndex, index)
  }

  /// Runs several operations atomically: if `body` throws, nothing changes.
  package mutating func attempt<Result, Failure: Error>(
    _ body: (inout StateTransaction) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    let savedTables = tables
    // The list only grows, so its count suffices for a rollback.
    let changeCount = changes.count
    owner = TransactionID.next()
    do throws(Failure) {
      return try body(&self)
    } catch {
      tables = savedTables
      lastBump = nil
      changes.removeSubrange(changeCount...)
      owner = TransactionID.next()
      throw error
    }
  }

  // MARK: Change notifications

  package mutating func notifyWatchers(of point: WatchPoint) { record(.point(point)) }
  package mutating func notifyWatchers(ofPath path: String) { record(.path(path)) }
  package mutating func notifyWatchers(ofPrefix prefix: String, removed: Listing<String>) {
    record(.subtree(prefix: prefix, removed: removed))
  }
  private mutating func record(_ change: Change) {
    if recordsChanges { changes.append(change) }
  }

  // MARK: The index table

  /// Bumps a row of the index table to the index of the command. Never lowers it.
  package mutating func bumpIndex(_ name: String) { bumpIndex(name, to: index) }

  package mutating func bumpIndex(_ name: String, to value: UInt64) {
    guard let old = tables.index[exact: name] else { return setIndex(name, value) }
    // Results may be cached in a row of an earlier transaction, so it is replaced even if its index does not change.
    if old.value >= value, old.owner == owner { return }
    setIndex(name, max(old.value, value))
  }

  /// Sets a row of the index table, for restores.
  package mutating func setIndex(_ name: String, _ value: UInt64) {
    tables.index.put(IndexRow(name: name, value: value, owner: owner), owner: owner)
    notifyWatchers(of: .index(name))
  }

  package mutating func removeIndex(_ name: String) {
    if tables.index.remove(.exact(name), owner: owner) != nil { notifyWatchers(of: .index(name)) }
  }
}
