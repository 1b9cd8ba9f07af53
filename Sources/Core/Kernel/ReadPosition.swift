/// The position of a series of blocking queries that keeps a result current (wire/rpc.md, section 7.6).
///
/// The index of a result is not enough: it stays the same when the token's permissions change. A server notices such a
/// change while a query waits, and needs `accessIndex` to notice one that came between two queries.
package struct ReadPosition: Sendable, Equatable {
  /// The index of the result; 0 if there is none yet.
  package var index: UInt64
  /// The index of the last change to any token, policy or role at the time when the result was filtered; 0 if the
  /// server did not report it.
  package var accessIndex: UInt64

  package static let start = ReadPosition(index: 0, accessIndex: 0)

  package init(index: UInt64, accessIndex: UInt64) {
    self.index = index
    self.accessIndex = accessIndex
  }

  /// Whether the result at `other` may be different.
  package func isBehind(_ other: ReadPosition) -> Bool {
    index < other.index || (accessIndex > 0 && accessIndex < other.accessIndex)
  }
}

extension QueryOptions {
  package var position: ReadPosition { ReadPosition(index: minIndex, accessIndex: heldAccessIndex ?? 0) }

  /// Makes the query wait, as long as servers allow, until the result or the token's permissions change.
  package mutating func follow(after position: ReadPosition) {
    minIndex = position.index
    heldAccessIndex = position.accessIndex
    maxTime = BlockingTime.waitMax
  }
}

extension Answer {
  package init(value: Reply, at position: ReadPosition) {
    self.init(value: value, index: position.index)
    accessIndex = position.accessIndex
  }

  package var position: ReadPosition { ReadPosition(index: index, accessIndex: accessIndex) }
}
