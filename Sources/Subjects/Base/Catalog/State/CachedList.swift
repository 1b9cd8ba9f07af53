import ProconsulStore

extension IndexRow {
  /// A list that is computed on first use. A row keeps one list.
  ///
  /// - Parameter find: runs outside all locks, so concurrent first calls may both run it.
  func cached<Element: Sendable>(_ find: () -> [Element]) -> [Element] {
    if let known = cachedResult as? CachedList<Element> { return known.elements }
    let found = CachedList(find())
    return (keep(found) as? CachedList<Element> ?? found).elements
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
