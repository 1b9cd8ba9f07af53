import Synchronization

/// A row of the index table: the index at which a part of the state last changed. Results that depend only on this part are
/// cached in the row, which is replaced with every change.
package final class IndexRow: Sendable {
  package let name: String
  package let value: UInt64
  /// The id of the transaction that created the row.
  let owner: UInt64
  private let cache = Mutex<(any AnyObject & Sendable)?>(nil)

  init(name: String, value: UInt64, owner: UInt64) {
    self.name = name
    self.value = value
    self.owner = owner
  }

  /// A list that is computed on first use. A row keeps one list.
  ///
  /// - Parameter find: runs outside all locks, so concurrent first calls may both run it.
  package func cached<Element: Sendable>(_ find: () -> [Element]) -> [Element] {
    if let known = cache.withLock({ $0 as? CachedList<Element> }) { return known.elements }
    let found = CachedList(find())
    return cache.withLock { cache in
      if let known = cache as? CachedList<Element> { return known.elements }
      cache = found
      return found.elements
    }
  }
}

private final class CachedList<Element: Sendable>: Sendable {
  let elements: [Element]

  init(_ elements: [Element]) { self.elements = elements }

  /// The writer releases the row, and deallocating a long list would delay the next write.
  deinit {
    if elements.count > 500 { Disposal.release(elements) }
  }
}
