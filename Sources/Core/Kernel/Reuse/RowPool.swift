import Model
import NIOCore
import ProconsulStore
import Synchronization

/// The rows that an agent has received from servers and still holds somewhere.
///
/// A row that arrives again is replaced by the one that is here. So a node is in memory once, however many services, tokens and
/// streams it came with, and the responses that were encoded from it stay valid.
package final class RowPool: Sendable {
  package struct Rows {
    /// By a hash of the type and the name. Rows with the same hash only displace each other.
    fileprivate var byName: [Int: AnyObject] = [:]
    fileprivate var isSweepScheduled = false

    /// The known row that equals `row`, or else `row`, which is known from now on.
    package mutating func share<Value>(_ row: Row<Value>, named name: (inout Hasher) -> Void) -> Row<Value> {
      var hasher = Hasher()
      hasher.combine(ObjectIdentifier(Value.self))
      name(&hasher)
      let key = hasher.finalize()
      // Equality alone does not tell an unset map from an empty one, or two spellings of an accent apart.
      if let known = byName[key] as? Row<Value>, known == row,
        Array(known.value.json.utf8) == Array(row.value.json.utf8)
      {
        return known
      }
      byName[key] = row
      return row
    }

    /// Removes the rows that nobody else holds.
    fileprivate mutating func removeUnused() -> [AnyObject] {
      var unused: [Int] = []
      // `indices` would hold a copy of the dictionary, and so a second reference to every row.
      var place = byName.startIndex
      while place != byName.endIndex {
        if isKnownUniquelyReferenced(&byName.values[place]) { unused.append(byName.keys[place]) }
        byName.formIndex(after: &place)
      }
      defer { if byName.isEmpty { self = Rows() } }
      return unused.compactMap { byName.removeValue(forKey: $0) }
    }
  }

  /// The most rows in a value that is shared: other threads wait meanwhile.
  private static let rowsMax = 4096
  package static let sweepInterval = TimeAmount.seconds(10)

  private let rows = Mutex(Rows())

  package init() {}

  package var count: Int { rows.withLock { $0.byName.count } }

  /// - Parameter loop: runs the next sweep.
  package func share<Value: CacheableElement>(_ value: Value, on loop: any EventLoop) -> Value {
    var identities: [ObjectIdentifier] = []
    value.appendRows(to: &identities)
    guard identities.count <= Self.rowsMax else { return value }
    let (shared, needsSweep) = rows.withLock { rows in
      defer { rows.isSweepScheduled = true }
      return (value.sharingRows(&rows), !rows.isSweepScheduled)
    }
    if needsSweep { sweepLater(on: loop) }
    return shared
  }

  private func sweepLater(on loop: any EventLoop) {
    loop.scheduleTask(in: Self.sweepInterval) { [weak self] in
      guard let self else { return }
      let continues = rows.withLock { rows in
        let unused = rows.removeUnused()
        if !unused.isEmpty { Disposal.release(unused) }
        return rows.isSweepScheduled
      }
      if continues { sweepLater(on: loop) }
    }
  }
}
