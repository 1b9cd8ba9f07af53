import Synchronization

/// A row of the index table: the index at which a part of the state last changed. Results that depend only on this part are
/// cached in the row, which is replaced with every change.
package final class IndexRow: Sendable {
  private final class Cached: Sendable {
    let result: any AnyObject & Sendable

    init(_ result: any AnyObject & Sendable) { self.result = result }
  }

  package let name: String
  package let value: UInt64
  /// The id of the transaction that created the row.
  let owner: UInt64
  private let cache = AtomicLazyReference<Cached>()

  init(name: String, value: UInt64, owner: UInt64) {
    self.name = name
    self.value = value
    self.owner = owner
  }

  /// What a reader has computed from this part of the state, if any.
  package var cachedResult: (any AnyObject & Sendable)? { cache.load()?.result }

  /// Keeps a result, unless another reader was faster.
  ///
  /// - Returns: the result that is kept.
  package func keep(_ result: any AnyObject & Sendable) -> any AnyObject & Sendable {
    cache.storeIfNil(Cached(result)).result
  }
}
