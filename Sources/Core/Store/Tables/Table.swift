import ProconsulSystem

/// Defines the primary key and the secondary indexes of a table.
package final class TableSchema<Element: AnyObject & Sendable>: Sendable {
  package struct Index: Sendable {
    /// The keys of a row in this index; none if it is not indexed.
    package let keys: @Sendable (Element) -> [Key]

    package init(keys: @escaping @Sendable (Element) -> [Key]) { self.keys = keys }
  }

  package let primary: @Sendable (Element) -> Key
  package let indexes: [Index]
  /// The modify index of a row, for tables that need the newest row below a prefix.
  package let changed: (@Sendable (Element) -> UInt64)?

  init(
    primary: @escaping @Sendable (Element) -> Key, changed: (@Sendable (Element) -> UInt64)? = nil,
    indexes: [Index] = []
  ) {
    self.primary = primary
    self.changed = changed
    self.indexes = indexes
  }
}

/// Rows in the order of their primary keys, with secondary indexes. Copying takes a snapshot (see `RadixTree`).
@usableFromInline package struct Table<Element: AnyObject & Sendable>: Sendable {
  private let schema: TableSchema<Element>
  @usableFromInline package private(set) var rows: RadixTree<Element>
  private var indexes: [RadixTree<Element>]

  package init(_ schema: TableSchema<Element>) {
    self.schema = schema
    rows = RadixTree(indexOf: schema.changed)
    indexes = schema.indexes.map { _ in RadixTree() }
  }

  package var count: Int { rows.count }

  // Lookups are inlinable so that callers in other modules need not look up the table's type at run time.

  @inlinable package subscript(key: [UInt8]) -> Element? { rows.value(key) }

  /// The row whose primary key consists of exactly the bytes of this string.
  @inlinable package subscript(exact text: String) -> Element? { rows.value(exact: text) }

  /// A secondary index by its position in the schema.
  package func index(_ place: Int) -> RadixTree<Element> { indexes[place] }

  /// Inserts or replaces a row by primary key, and returns the old one.
  @discardableResult
  package mutating func put(_ element: Element, owner: UInt64) -> Element? {
    let old = rows.insert(schema.primary(element), element, owner: owner)
    for (place, index) in schema.indexes.enumerated() {
      let keys = index.keys(element)
      if let old {
        for key in index.keys(old) where !keys.contains(key) { indexes[place].remove(key, owner: owner) }
      }
      for key in keys { indexes[place].insert(key, element, owner: owner) }
    }
    return old
  }

  @discardableResult
  package mutating func remove(_ key: Key, owner: UInt64) -> Element? {
    guard let old = rows.remove(key, owner: owner) else { return nil }
    forget(old, owner: owner)
    return old
  }

  /// Removes the row that has the primary key of `element`.
  package mutating func remove(row element: Element, owner: UInt64) { remove(schema.primary(element), owner: owner) }

  /// Removes all rows whose primary key starts with `prefix`, and returns them.
  package mutating func remove(prefix: Key, owner: UInt64) -> RadixTree<Element> {
    let removed = rows.remove(prefix: prefix, owner: owner)
    // Few keys are locked, so the KV index is usually empty.
    guard indexes.contains(where: { !$0.isEmpty }) else { return removed }
    for element in removed.values { forget(element, owner: owner) }
    return removed
  }

  private mutating func forget(_ element: Element, owner: UInt64) {
    for (place, index) in schema.indexes.enumerated() {
      for key in index.keys(element) { indexes[place].remove(key, owner: owner) }
    }
    checkInvariant(rows.value(schema.primary(element)) == nil, "the row has left the table")
  }
}
