import Model
import NIOCore

/// A result, or an element of one, that depends only on rows. Rows are immutable, so the same rows always encode to the
/// same bytes.
package protocol CacheableElement: Sendable {
  /// Appends the identities of all rows, in order.
  func appendRows(to rows: inout [ObjectIdentifier])
  /// A protocol requirement, so that the loop is specialised for each type. A generic loop would copy each element,
  /// which retains its rows and so stalls while each row is loaded from memory.
  static func appendRows(of list: [Self], to rows: inout [ObjectIdentifier])
  /// The same value, made of the rows that the agent already holds wherever those are equal.
  func sharingRows(_ pool: inout RowPool.Rows) -> Self
}

extension CacheableElement {
  @inlinable package static func appendRows(of list: [Self], to rows: inout [ObjectIdentifier]) {
    list.withUnsafeBufferPointer { elements in
      for place in elements.indices { elements[place].appendRows(to: &rows) }
    }
  }

  package func sharingRows(_ pool: inout RowPool.Rows) -> Self { self }
}

extension Row: CacheableElement {
  package func appendRows(to rows: inout [ObjectIdentifier]) { rows.append(ObjectIdentifier(self)) }
}

extension Array: CacheableElement where Element: CacheableElement {
  package func appendRows(to rows: inout [ObjectIdentifier]) {
    // An instance of a service has a node, and usually two checks.
    rows.reserveCapacity(rows.count + 4 * count)
    Element.appendRows(of: self, to: &rows)
  }

  package func sharingRows(_ pool: inout RowPool.Rows) -> Self { map { $0.sharingRows(&pool) } }
}

extension Optional: CacheableElement where Wrapped: CacheableElement {
  package func appendRows(to rows: inout [ObjectIdentifier]) { self?.appendRows(to: &rows) }
  package func sharingRows(_ pool: inout RowPool.Rows) -> Self { self?.sharingRows(&pool) }
}

/// What is repeated often and consists of rows is sent only when it has changed.
extension CacheableQuery where Reply: CacheableElement {
  package static func key(of reply: Reply) -> RecentResults.Key? {
    RecentResults.Key(variant: Int(bitPattern: ObjectIdentifier(Self.self)), of: reply)
  }

  package static func sharingRows(_ reply: Reply, in pool: RowPool, on loop: any EventLoop) -> Reply {
    pool.share(reply, on: loop)
  }
}
