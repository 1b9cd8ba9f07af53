import Basics
import Model
import ProconsulBaseSubjects

/// Consecutive changes that no longer grow, with an index by key: a reader of few keys does not look at the others.
final class ChangeChunk<Change: LoggedChange>: Sendable {
  /// Every version of the state copies the changes that are not in a chunk yet, so there are few of them.
  static var capacity: Int { 256 }

  /// In the order of the log; not empty.
  let changes: [Row<Change>]
  /// In bytes.
  let size: Int
  let lastIndex: UInt64
  /// Positions in `changes`, in the byte order of their keys.
  private let byKey: [UInt8]
  /// For each change, the total size of that change and all earlier changes, in bytes.
  private let ends: [Int]

  init(_ changes: [Row<Change>]) {
    precondition((1...Self.capacity).contains(changes.count), "a position fits into one byte")
    self.changes = changes
    var sum = 0
    ends = changes.map { row in
      sum += row.value.size
      return sum
    }
    size = sum
    lastIndex = changes.last?.value.index ?? 0
    byKey = Self.order(of: changes)
  }

  /// Sorts on one copy of all keys, so that a comparison counts no references.
  private static func order(of changes: [Row<Change>]) -> [UInt8] {
    var keys: [UInt8] = []
    var starts = [0]
    starts.reserveCapacity(changes.count + 1)
    for row in changes {
      row.value.key.withWireBytes { keys.append(contentsOf: $0) }
      starts.append(keys.count)
    }
    return keys.withUnsafeBufferPointer { keys in
      changes.indices.sorted {
        keys[starts[$0]..<starts[$0 + 1]].lexicographicallyPrecedes(keys[starts[$1]..<starts[$1 + 1]])
      }.map { UInt8($0) }
    }
  }

  /// - Parameter offset: must be less than `size`.
  func change(atByte offset: Int) -> Row<Change> { changes[ends.partitionPoint { $0 > offset }] }

  /// The changes of the selected keys, in the order of the log.
  func changes(of keys: KeySelection) -> [Row<Change>] {
    if keys.isPrefix, keys.bytes.isEmpty { return changes }
    func key(_ position: UInt8) -> String { changes[Int(position)].value.key }
    let first = byKey.partitionPoint { key($0).withWireBytes { !$0.lexicographicallyPrecedes(keys.bytes) } }
    return byKey[first...].prefix { keys.contains(key($0)) }.sorted().map { changes[Int($0)] }
  }
}
