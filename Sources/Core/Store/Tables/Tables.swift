import Model
import Synchronization

/// All tables of the state. Copying takes a snapshot.
///
/// The store knows only the index table. Subjects declare theirs as `TableKey`s, and single values as `StateKey`s.
///
/// Each namespace has its own set of all tables, and a key addresses the set of `scope`, so code that is unaware of
/// namespaces cannot mix them up. Partition-wide data is in the set of the partition's default namespace.
/// Datacenter-wide data is in the default namespace of the default partition.
@usableFromInline package struct Tables: Sendable {
  /// The values by `StateKey.position`; nil for a key that was never written.
  @usableFromInline var slots: [AnySlot?] = []
  /// The index table (wire/raft.md part D).
  package var index = Table(Self.indexSchema)
  /// Number of changes that affect permissions.
  package var accessChanges: UInt64 = 0
  /// Snapshot records that no subject reads, by type and in order.
  package var unread: [UInt8: [[UInt8]]] = [:]

  /// The namespace that `slots` and `index` belong to.
  package internal(set) var scope = Scope.default
  /// The slots of the default namespace, while `scope` is a different namespace.
  @usableFromInline var defaultSlots: [AnySlot?]?
  var defaultIndex: Table<IndexRow>?
  /// The slots of the partition's default namespace, while neither the namespace nor the partition of `scope` is the
  /// default.
  var partitionSlots: [AnySlot?]?
  var namespaces = NamespaceTableSets()

  static let indexSchema = TableSchema<IndexRow>(primary: { .exact($0.name) })

  @inlinable package subscript<Value>(key: StateKey<Value>) -> Value {
    _read { yield slots.slot(key).value }
    _modify { yield &slots.uniqueSlot(key).value }
  }

  /// The value that the namespaces of the current partition share.
  package subscript<Value>(ofPartition key: StateKey<Value>) -> Value {
    _read {
      let slot =
        partitionSlots?.slot(key) ?? (scope.isDefaultPartition ? defaultSlots?.slot(key) : nil) ?? slots.slot(key)
      yield slot.value
    }
    _modify {
      let slot =
        partitionSlots?.uniqueSlot(key) ?? (scope.isDefaultPartition ? defaultSlots?.uniqueSlot(key) : nil)
        ?? slots.uniqueSlot(key)
      yield &slot.value
    }
  }

  /// The value that the whole datacenter shares, regardless of `scope`.
  @inlinable package subscript<Value>(shared key: StateKey<Value>) -> Value {
    _read {
      let slot = defaultSlots?.slot(key) ?? slots.slot(key)
      yield slot.value
    }
    _modify {
      let slot = defaultSlots?.uniqueSlot(key) ?? slots.uniqueSlot(key)
      yield &slot.value
    }
  }

  /// Number of rows in the tables of all subjects and namespaces.
  var rowCount: Int { (defaultSlots ?? slots).rowCount + namespaces.rowCount }

  /// The value of a row in the index table; 0 if it does not exist.
  package func index(of name: String) -> UInt64 { index[exact: name]?.value ?? 0 }

  /// The value of an index row in the default namespace of the current partition.
  package func partitionIndex(of name: String) -> UInt64 {
    scope.isDefaultPartition ? sharedIndex(of: name) : self.in(scope.defaultNamespace).index(of: name)
  }

  /// The value of an index row in the default namespace of the default partition.
  package func sharedIndex(of name: String) -> UInt64 {
    guard let defaultIndex else { return index(of: name) }
    return defaultIndex[exact: name]?.value ?? 0
  }
}

extension [AnySlot?] {
  @inlinable package func slot<Value>(_ key: StateKey<Value>) -> Slot<Value> {
    guard key.position < count, let slot = self[key.position] else { return key.initial }
    // Each key has a position of its own, so the slot has the key's type. An unoptimised build checks the cast.
    return unsafeDowncast(slot, to: Slot<Value>.self)
  }

  /// The slot of a key, copied first if another version of the state shares it.
  @inlinable package mutating func uniqueSlot<Value>(_ key: StateKey<Value>) -> Slot<Value> {
    while count <= key.position { append(nil) }
    if !isKnownUniquelyReferenced(&self[key.position]) {
      let shared = slot(key)
      self[key.position] = Slot(shared.value, countRows: shared.countRows)
    }
    let unique = slot(key)
    unique.forgetRowCount()
    return unique
  }

  var rowCount: Int { reduce(0) { $0 + ($1?.rowCount ?? 0) } }
}

/// Names a part of the state. Create each key once, in a static constant.
@usableFromInline package final class StateKey<Value: Sendable>: Sendable {
  @usableFromInline package let position = keyCount.add(1, ordering: .relaxed).oldValue
  @usableFromInline package let initial: Slot<Value>

  /// - Parameter countRows: for values that grow with user data, so that their memory is returned after large deletions.
  package init(initially value: Value, countRows: @escaping @Sendable (Value) -> Int = { _ in 0 }) {
    initial = Slot(value, countRows: countRows)
  }
}

private let keyCount = Atomic(0)

package typealias TableKey<Element: AnyObject & Sendable> = StateKey<Table<Element>>

extension StateKey {
  /// An empty table; see `TableSchema` for the parameters.
  package convenience init<Element>(
    primary: @escaping @Sendable (Element) -> Key, changed: (@Sendable (Element) -> UInt64)? = nil,
    indexes: [TableSchema<Element>.Index] = []
  ) where Value == Table<Element> {
    self.init(initially: Table(TableSchema(primary: primary, changed: changed, indexes: indexes))) { $0.count }
  }
}

/// Unchecked: a slot is changed only while it is uniquely referenced. A `Mutex` would cost 22 instructions for each
/// access to a table.
@usableFromInline package class AnySlot: @unchecked Sendable {
  @usableFromInline init() {}

  /// The cached row count; negative until it is computed. Each write sums the counts of all tables, but changes only a
  /// few of them.
  private let knownRowCount = Atomic(-1)

  @usableFromInline var currentRowCount: Int { 0 }

  final var rowCount: Int {
    if knownRowCount.load(ordering: .relaxed) < 0 { knownRowCount.store(currentRowCount, ordering: .relaxed) }
    return knownRowCount.load(ordering: .relaxed)
  }

  @usableFromInline final func forgetRowCount() { knownRowCount.store(-1, ordering: .relaxed) }
}

/// Unchecked: see `AnySlot`.
@usableFromInline package final class Slot<Value: Sendable>: AnySlot, @unchecked Sendable {
  /// Exclusive access to the enclosing `Tables` implies exclusive access here.
  @usableFromInline @exclusivity(unchecked) package var value: Value
  @usableFromInline let countRows: @Sendable (Value) -> Int

  @inlinable init(_ value: Value, countRows: @escaping @Sendable (Value) -> Int) {
    self.value = value
    self.countRows = countRows
  }

  @usableFromInline override var currentRowCount: Int { countRows(value) }
}

/// The keys of all tables, in an extension for each subject. Nested enumerations give the positions of secondary indexes.
package enum Schemas {}
