import Model

/// The tables of all namespaces but the default one of the default partition.
struct NamespaceTableSets: Sendable {
  final class TableSet: Sendable {
    /// All rows of the namespace share this value.
    let scope: Scope
    /// The log index at which the namespace was created.
    let createIndex: UInt64
    let slots: [AnySlot?]
    let index: Table<IndexRow>
    let rowCount: Int

    init(
      _ scope: Scope, createIndex: UInt64, slots: [AnySlot?] = [], index: Table<IndexRow> = Table(Tables.indexSchema)
    ) {
      self.scope = scope
      self.createIndex = createIndex
      self.slots = slots
      self.index = index
      rowCount = slots.rowCount
    }
  }

  private(set) var sets = RadixTree<TableSet>()
  private(set) var rowCount = 0
  /// See `Tables.prepareNewNamespaces`.
  var preparations: [ObjectIdentifier: NamespacePreparation] = [:]

  subscript(scope: Scope) -> TableSet? { scope.key.withWireBytes { sets.value($0) } }

  mutating func put(_ set: TableSet, owner: UInt64) {
    rowCount += set.rowCount - (sets.insert(.exact(set.scope.key), set, owner: owner)?.rowCount ?? 0)
  }

  mutating func remove(_ scope: Scope, owner: UInt64) {
    rowCount -= sets.remove(.exact(scope.key), owner: owner)?.rowCount ?? 0
  }
}

/// Puts what is not replicated into the tables of a namespace that was created at a log index.
package typealias NamespacePreparation = @Sendable (inout Tables, _ index: UInt64) -> Void

extension Tables {
  /// Whether there is any namespace or partition besides the default.
  package var hasNamespaces: Bool { !namespaces.sets.isEmpty }

  /// The namespaces of all partitions. Those of a partition follow its default one.
  package var allScopes: [Scope] { [.default] + namespaces.sets.values.map(\.scope) }

  /// The namespaces of the current partition by name, after the default.
  package var scopes: [Scope] {
    let first = scope.defaultNamespace
    return [first] + namespaces.sets.values(prefix: .exact(first.key)).map(\.scope).filter { !$0.isDefaultNamespace }
  }

  package func contains(_ scope: Scope) -> Bool { scope.isDefault || namespaces[scope] != nil }

  /// The tables of another namespace, for reading. They are empty if it does not exist.
  package func `in`(_ scope: Scope) -> Tables {
    var tables = self
    tables.select(scope)
    return tables
  }

  /// The log index at which `scope` came into being, or at which it may have ceased to exist.
  package var scopeIndex: UInt64 {
    scope.isDefault ? 0 : namespaces[scope]?.createIndex ?? removalIndex
  }

  /// The log index at which a namespace of the current partition may last have ceased to exist.
  package var removalIndex: UInt64 {
    if scope.isDefaultPartition { return sharedIndex(of: IndexName.namespaceRemoval) }
    guard let partition = namespaces[scope.defaultNamespace] else {
      return sharedIndex(of: IndexName.removalInPartitions)
    }
    return max(partition.createIndex, partitionIndex(of: IndexName.namespaceRemoval))
  }

  /// The same for all partitions.
  package var anyRemovalIndex: UInt64 {
    max(sharedIndex(of: IndexName.namespaceRemoval), sharedIndex(of: IndexName.removalInPartitions))
  }

  /// Changes the tables of each namespace, for values that are neither replicated nor watched.
  package mutating func changeEachNamespace(_ change: (inout Tables) -> Void) {
    let owner = TransactionID.next()
    let original = scope
    for scope in allScopes {
      move(to: scope, owner: owner)
      change(&self)
    }
    move(to: original, owner: owner)
  }

  /// - Parameter subject: a later call for the same type replaces this one.
  package mutating func prepareNewNamespaces(for subject: Any.Type, _ preparation: @escaping NamespacePreparation) {
    namespaces.preparations[ObjectIdentifier(subject)] = preparation
  }

  /// Keeps the changes of the current namespace, and selects another.
  mutating func move(to target: Scope, owner: UInt64) {
    keepChanges(owner: owner)
    select(target)
  }

  /// Changes of a namespace that does not exist are dropped.
  mutating func keepChanges(owner: UInt64) {
    if let partitionSlots, let old = namespaces[scope.defaultNamespace] {
      namespaces.put(
        .init(old.scope, createIndex: old.createIndex, slots: partitionSlots, index: old.index), owner: owner)
    }
    guard !scope.isDefault, let old = namespaces[scope] else { return }
    namespaces.put(.init(old.scope, createIndex: old.createIndex, slots: slots, index: index), owner: owner)
  }

  private mutating func select(_ target: Scope) {
    if target == scope { return }
    if let defaultSlots = defaultSlots.take(), let defaultIndex = defaultIndex.take() {
      slots = defaultSlots
      index = defaultIndex
    }
    scope = target
    partitionSlots = nil
    if target.isDefault { return }
    if !target.isDefaultPartition, !target.isDefaultNamespace {
      partitionSlots = namespaces[target.defaultNamespace]?.slots ?? []
    }
    let set = namespaces[target] ?? .init(target, createIndex: 0)
    scope = set.scope
    defaultSlots = exchange(&slots, with: set.slots)
    defaultIndex = exchange(&index, with: set.index)
  }
}
