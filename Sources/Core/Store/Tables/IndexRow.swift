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

  /// What a reader has computed from this part of the state, if any.
  package var cachedResult: (any AnyObject & Sendable)? { cache.withLock { $0 } }

  /// Keeps a result, unless another reader was faster.
  ///
  /// - Returns: the result that is kept.
  package func keep(_ result: any AnyObject & Sendable) -> any AnyObject & Sendable {
    cache.withLock { cache in
      if let known = cache { return known }
      cache = result
      return result
    }
  }
}
