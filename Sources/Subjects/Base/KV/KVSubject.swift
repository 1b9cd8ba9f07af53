import Model
package import ProconsulKernel
package import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI

/// The key-value store, with the tombstones of deleted keys.
package enum KVSubject: Subject {
  package static let commands: [any LogCommand.Type] = [KVSRequest.self, TombstoneRequest.self, HistoryBeginning.self]
  package static let queries: [any ReadQuery.Type] = [KVGet.self, KVList.self, KVKeys.self]
  package static let writes: [any WriteRequest.Type] = [KVApply.self, KVSetExpiring.self]
  package static let endpoints = Endpoints.kv

  package static let snapshotSections = [
    SnapshotSection(SnapshotRecord.kv, of: KVEntry.self, feature: nil, indexes: [IndexName.kvs]) { tables, writer in
      try writer.add(rows: tables.kv.rows.values)
    } restore: { entry, transaction in
      transaction.restore(entry)
    }
    .withFeatures(ofRecord: \KVEntry.features) { $0.expiringKeys.isEmpty ? [] : [.expiringKeys] }
    .namespaced,
    SnapshotSection(SnapshotRecord.tombstone, of: KVEntry.self, feature: nil, indexes: [IndexName.tombstones]) {
      tables, writer in
      for tombstone in tables.tombstones.rows.values { try writer.add(KVEntry(tombstone)) }
    } restore: { entry, transaction in
      transaction.restoreTombstone(entry)
    }.namespaced,
  ]

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    leader.add(InitialRecords(leader) { HistoryBeginning.missing(in: $0) })
  }

  package static func addNamespaceTasks(to leader: inout LeaderContext) {
    leader.add(TombstoneReaper(leader))
    leader.add(KeyReaper(leader))
  }
}

extension SnapshotRecord {
  static let kv: UInt8 = 2
  static let tombstone: UInt8 = 5
}

extension KVEntry {
  /// A tombstone as snapshots store it.
  fileprivate init(_ tombstone: Tombstone) {
    self.init()
    key = tombstone.key
    modifyIndex = tombstone.index
  }
}

extension StateTransaction {
  /// Stores a key unchanged, with its own indexes.
  fileprivate mutating func restore(_ entry: KVEntry) {
    bumpIndex(IndexName.kvs, to: entry.modifyIndex)
    let row = Row(entry)
    countKey(from: tables.kv.put(row, owner: owner), to: row)
  }

  fileprivate mutating func restoreTombstone(_ entry: KVEntry) {
    bumpIndex(IndexName.tombstones, to: entry.modifyIndex)
    tables.tombstones.put(Tombstone(key: entry.key, index: entry.modifyIndex), owner: owner)
  }
}
