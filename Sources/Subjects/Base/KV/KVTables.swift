package import Model
package import ProconsulStore

extension Tables {
  package var kv: Table<Row<KVEntry>> {
    _read { yield self[Schemas.kv] }
    _modify { yield &self[Schemas.kv] }
  }

  var tombstones: Table<Tombstone> {
    _read { yield self[Schemas.tombstones] }
    _modify { yield &self[Schemas.tombstones] }
  }
}

extension Schemas {
  enum KVIndex {
    /// Only locked keys.
    static let session = 0
    /// Indexes the keys with a TTL, earliest expiry first. Keys that a session holds come last.
    static let expiration = 1
  }
  static let kv = TableKey<Row<KVEntry>>(
    primary: { .exact($0.value.key) }, changed: { $0.value.modifyIndex },
    indexes: [
      .init { $0.value.session.isEmpty ? [] : [Key.of($0.value.session, closed: true) + .exact($0.value.key)] },
      .init { row in
        if row.value.expirationTime.isUnset { return [] }
        let held: Key = [row.value.session.isEmpty ? 0 : 1]
        return [held + row.value.expirationTime.sortKey + .exact(row.value.key)]
      },
    ])

  static let tombstones = TableKey<Tombstone>(primary: { .exact($0.key) }, changed: { $0.index })
}

extension IndexName {
  static let kvs = "kvs"
  static let tombstones = "tombstones"
}

extension WatchPoint {
  package static func key(_ key: String) -> Self { .path(keyTopic, key) }
  /// All keys with this prefix.
  package static func keyPrefix(_ prefix: String) -> Self { .pathPrefix(keyPrefixTopic, prefix) }

  private static let keyTopic = WatchTopic { old, new, key, _ in
    old.kv[exact: key] !== new.kv[exact: key]
  }
  private static let keyPrefixTopic = WatchTopic { old, new, prefix, _ in
    old.kv.rows.differs(from: new.kv.rows, below: .exact(prefix))
  }
}

extension StateSnapshot {
  /// The index of the last deletion of a key or tombstone.
  package var tombstoneIndex: UInt64 { tables.index(of: IndexName.tombstones) }
}

/// Replaces a deleted key or prefix, so that the index of a list does not decrease.
final class Tombstone: Sendable {
  let key: String
  let index: UInt64

  init(key: String, index: UInt64) {
    self.key = key
    self.index = index
  }
}

extension Timestamp {
  /// Bytes in the order of the times.
  fileprivate var sortKey: Key {
    withUnsafeBytes(of: (seconds ^ .min).bigEndian, Array.init) + withUnsafeBytes(of: nanoseconds.bigEndian, Array.init)
  }
}
