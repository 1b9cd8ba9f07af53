import ProconsulSystem
import Model

/// The tables of all namespaces except the default namespace of the default partition.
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
    checkInvariant(!set.scope.isDefault, "the default namespace has its tables in `Tables` itself")
    rowCount += set.rowCount - (sets.insert(.exact(set.scope.key), set, owner: owner)?.rowCount ?? 0)
  }

  mutating func remove(_ scope: Scope, owner: UInt64) {
    rowCount -= sets.remove(.exact(scope.key), owner: owner)?.rowCount ?? 0
    checkInvariant(rowCount >= 0, "the row count is the sum over all sets")
  }
}

/// Initialises the unreplicated values in the tables of a namespace that was created at a log index.
package typealias NamespacePreparation = @Sendable (inout Tables, _ index: UInt64) -> Void

extension Tables {
  /// Whether there is any namespace or partition besides the default.
  package var hasNamespaces: Bool { !namespaces.sets.isEmpty }

  /// The namespaces of all partitions, grouped by partition. Each group starts with the partition's default namespace.
  package var allScopes: [Scope] { [.default] + namespaces.sets.values.map(\.scope) }

  /// The namespaces of the current partition: the default first, then the others by name.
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

  /// The log index at which `scope` was created. If it does not exist, the latest index at which it may have been
  /// removed.
  package var scopeIndex: UInt64 {
    scope.isDefault ? 0 : namespaces[scope]?.createIndex ?? removalIndex
  }

  /// The latest log index at which a namespace of the current partition may have been removed.
  package var removalIndex: UInt64 {
    if scope.isDefaultPartition { return sharedIndex(of: IndexName.namespaceRemoval) }
    guard let partition = namespaces[scope.defaultNamespace] else {
      return sharedIndex(of: IndexName.removalInPartitions)
    }
    return max(partition.createIndex, partitionIndex(of: IndexName.namespaceRemoval))
  }

  /// The latest log index at which a namespace of any partition may have been removed.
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

  /// Registers a function that initialises the tables of each new namespace.
  ///
  /// - Parameter subject: the owner of the function. A later call for the same type replaces the function.
  package mutating func prepareNewNamespaces(for subject: Any.Type, _ preparation: @escaping NamespacePreparation) {
    namespaces.preparations[ObjectIdentifier(subject)] = preparation
  }

  /// Saves the changes to the current namespace, and selects another.
  mutating func move(to target: Scope, owner: UInt64) {
    keepChanges(owner: owner)
    select(target)
  }

  /// Saves the changes to the current namespace. They are dropped if the namespace does not exist.
  mutating func keepChanges(owner: UInt64) {
    checkInvariant(
      (partitionSlots == nil) == (scope.isDefaultPartition || scope.isDefaultNamespace),
      "the partition's slots are separate only if neither name is the default")
    if let partitionSlots, let old = namespaces[scope.defaultNamespace] {
      namespaces.put(
        .init(old.scope, createIndex: old.createIndex, slots: partitionSlots, index: old.index), owner: owner)
    }
    guard !scope.isDefault, let old = namespaces[scope] else { return }
    namespaces.put(.init(old.scope, createIndex: old.createIndex, slots: slots, index: index), owner: owner)
  }

  private mutating func select(_ target: Scope) {
    checkInvariant(
      (defaultSlots == nil) == scope.isDefault,
      "the default slots are set aside exactly while another namespace is selected")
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
