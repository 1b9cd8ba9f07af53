import Synchronization

/// A row of the index table: the index at which a part of the state last changed. Results that depend only on this part are
/// cached in the row, which is replaced with every change.
final class IndexRow: Sendable {
  let name: String
  let value: UInt64
  /// The id of the transaction that created the row.
  let owner: UInt64
  /// For the row of all services.
  let summaries = Memoized<ServiceSummary>()
  /// For the row of one service: its instances with their checks.
  let instances = Memoized<ServiceInstance>()

  init(name: String, value: UInt64, owner: UInt64) {
    self.name = name
    self.value = value
    self.owner = owner
  }
}

/// A list that is computed on first use.
struct Memoized<Element: Sendable>: ~Copyable, Sendable {
  private let list = Mutex<[Element]?>(nil)

  /// - Parameter find: runs outside all locks, so concurrent first calls may both run it.
  func get(_ find: () -> [Element]) -> [Element] {
    if let known = list.withLock({ $0 }) { return known }
    let found = find()
    return list.withLock { list in
      if let known = list { return known }
      list = found
      return found
    }
  }

  /// The writer releases the row, and deallocating a long list would delay the next write.
  deinit {
    if let known = list.withLock({ $0 }), known.count > 500 { Disposal.release(known) }
  }
}
