import ProconsulSystem
import Basics
import Model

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
  /// The namespaces other than the default in which the current command has run.
  package private(set) var enteredScopes: Set<Scope> = []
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
    tables.keepChanges(owner: owner)
    // Nodes with the old id are immutable from now on.
    owner = TransactionID.next()
    return StateSnapshot(tables: tables, appliedIndex: appliedIndex, generation: generation)
  }

  /// Sets the index and the origin of the command whose operations follow.
  package mutating func beginCommand(index: UInt64, origin: CommandOrigin) {
    self.index = index
    self.origin = origin
    author = CommandAuthor()
    if !enteredScopes.isEmpty { enteredScopes = [] }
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

  // MARK: Namespaces

  /// The namespace whose tables operations change.
  package var scope: Scope { tables.scope }

  /// Runs operations in another namespace. They have no effect there if it does not exist.
  package mutating func within<Result, Failure: Error>(
    _ target: Scope, _ body: (inout StateTransaction) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    let original = scope
    if target == original { return try body(&self) }
    move(to: target)
    do throws(Failure) {
      let result = try body(&self)
      move(to: original)
      return result
    } catch {
      move(to: original)
      throw error
    }
  }

  private mutating func move(to target: Scope) {
    tables.move(to: target, owner: owner)
    lastBump = nil
    if !target.isDefault { enteredScopes.insert(scope) }
  }

  /// Creates the empty tables of a new namespace.
  package mutating func addTables(for scope: Scope, createIndex: UInt64) {
    checkInvariant(!tables.contains(scope), "a namespace is created once")
    checkInvariant(self.scope.isDefault, "the tables of a partition may be in use")
    tables.namespaces.put(.init(scope, createIndex: createIndex), owner: owner)
    within(scope) {
      for prepare in $0.tables.namespaces.preparations.values { prepare(&$0.tables, createIndex) }
      $0.record(.everything)
    }
  }

  /// Drops the tables of a namespace, in a time that does not depend on their size.
  package mutating func removeTables(of scope: Scope) {
    checkInvariant(self.scope.isDefault && !scope.isDefault, "only the default namespace outlives another")
    within(scope) { $0.record(.everything) }
    tables.namespaces.remove(scope, owner: owner)
    if !scope.isDefaultNamespace { within(scope.defaultNamespace) { $0.bumpIndex(IndexName.namespaceRemoval) } }
    if !scope.isDefaultPartition { bumpIndex(IndexName.removalInPartitions) }
  }

  // MARK: Change notifications

  package mutating func notifyWatchers(of point: WatchPoint) { record(.point(point)) }
  /// Wakes every watch that has a point in this namespace.
  package mutating func notifyAllWatchers() { record(.everything) }

  package mutating func notifyWatchers(ofPath path: String) { record(.path(path)) }
  package mutating func notifyWatchers(ofPrefix prefix: String, removed: Listing<String>) {
    record(.subtree(prefix: prefix, removed: removed))
  }
  private mutating func record(_ change: Change) {
    if recordsChanges { changes.append(scope.isDefault ? change : .scoped(scope, change)) }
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
