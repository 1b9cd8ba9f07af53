import Model

/// A set of changes that becomes visible atomically.
package struct StateTransaction: ~Copyable {
  var tables: Tables
  /// The index of the command being applied.
  package var index: UInt64 = 0
  /// The origin of the command being applied.
  private(set) var origin = CommandOrigin.current
  private(set) var owner = TransactionID.next()
  private(set) var changes: [Change] = []
  /// Keys whose sessions were invalidated, with their lock delay.
  private(set) var lockDelays: [(key: String, duration: GoDuration)] = []
  /// The last node passed to `servicesChanged`, with the index of the command.
  var lastServicesChange: (node: NodeKey, index: UInt64)?
  private var appliedIndex: UInt64
  private let generation: UInt64

  private let recordsChanges: Bool

  init(_ base: StateSnapshot, recordsChanges: Bool = true) {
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

  /// Applies a log command. A failed command changes nothing.
  package mutating func apply(_ command: Command, index: UInt64, origin: CommandOrigin = .current) -> CommandResult {
    self.index = index
    self.origin = origin
    appliedIndex = max(appliedIndex, index)
    do throws(StateError) {
      return try perform(command)
    } catch {
      return .failed(error.description)
    }
  }

  private mutating func perform(_ command: Command) throws(StateError) -> CommandResult {
    switch command {
    case .register(let request): try register(request)
    case .deregister(let request): deregister(request)
    case .kvs(let request): return try apply(request)
    case .session(let request): return try apply(request)
    case .tombstone(let request): try apply(request)
    case .coordinates(let batch): updateCoordinates(batch)
    case .preparedQuery(let request): return try apply(request)
    case .txn(let request): return .transaction(apply(request.ops))
    case .autopilot(let request): return apply(request)
    case .accessControl(let command): try apply(command)
    case .certificateAuthority(let request): return apply(request)
    case .leafIndex: return .number(index)
    case .intention(let request): try apply(request)
    case .configEntry(let request): return try apply(request)
    case .federationState(let request): return try apply(request)
    case .systemMetadata(let request): return try apply(request)
    case .carried(let command): try apply(command)
    case .manualAddresses(let addresses): return .manualAddresses(setManualAddresses(addresses))
    case .ignored: break
    }
    return .done
  }

  /// Runs several operations atomically: if `body` throws, nothing changes.
  package mutating func attempt<Result, Failure: Error>(
    _ body: (inout StateTransaction) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    let savedTables = tables
    // Both only grow, so their counts suffice for a rollback.
    let changeCount = changes.count
    let delayCount = lockDelays.count
    owner = TransactionID.next()
    do throws(Failure) {
      return try body(&self)
    } catch {
      tables = savedTables
      lastServicesChange = nil
      changes.removeSubrange(changeCount...)
      lockDelays.removeSubrange(delayCount...)
      owner = TransactionID.next()
      throw error
    }
  }

  // MARK: What operations report

  mutating func notifyWatchers(of point: WatchPoint) { record(.point(point)) }
  mutating func notifyWatchers(ofKey key: String) { record(.key(key)) }
  mutating func notifyWatchers(ofPrefix prefix: String, _ removed: RadixTree<Row<KVEntry>>) {
    record(.keyTree(prefix: prefix, removed: removed))
  }
  private mutating func record(_ change: Change) {
    if recordsChanges { changes.append(change) }
  }
  mutating func delayLock(_ key: String, by duration: GoDuration) { lockDelays.append((key, duration)) }

  // MARK: The index table

  /// Bumps a row of the index table to the index of the command. Never lowers it.
  mutating func bumpIndex(_ name: String) { bumpIndex(name, to: index) }

  /// Bumps the row of a whole table or kind, and the one for `peer`.
  mutating func bumpIndex(_ name: String, of peer: String) {
    bumpIndex(name)
    bumpIndex(IndexName.of(peer, name))
  }

  mutating func bumpIndex(_ name: String, to value: UInt64) {
    guard let old = tables.index[exact: name] else { return setIndex(name, value) }
    // Results may be cached in a row of an earlier transaction, so it is replaced even if its index does not change.
    if old.value >= value, old.owner == owner { return }
    setIndex(name, max(old.value, value))
  }

  /// Sets a row of the index table, for restores.
  mutating func setIndex(_ name: String, _ value: UInt64) {
    tables.index.put(IndexRow(name: name, value: value, owner: owner), owner: owner)
    notifyWatchers(of: .index(name))
  }

  mutating func removeIndex(_ name: String) {
    if tables.index.remove(.exact(name), owner: owner) != nil { notifyWatchers(of: .index(name)) }
  }
}
