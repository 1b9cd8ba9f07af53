import Model

/// A complete state that was read from a snapshot and is not in use yet.
package struct RestoredState: Sendable {
  let tables: Tables
  /// The highest index of any table.
  package let lastIndex: UInt64

  /// The first field of the snapshot that this state lacks although it may matter.
  package let unknownField: UnknownField?

  /// Whether the snapshot was installed by a leader that runs Consul, see `ending(sentByConsulIn:)`.
  package var isSentByConsul: Bool { tables.index(of: IndexName.consulTerm) != 0 }

  /// The state for queries.
  package var snapshot: StateSnapshot { StateSnapshot(tables: tables, appliedIndex: lastIndex) }

  /// The state as restored by a cluster at a log index, see `StateSnapshot.restoredAt`.
  package func restored(at index: UInt64) -> RestoredState {
    var transaction = StateTransaction(snapshot, recordsChanges: false)
    transaction.setIndex(IndexName.restore, index)
    // The terms of the archive are those of another cluster.
    transaction.setIndex(IndexName.consulTerm, 0)
    return RestoredState(tables: transaction.tables, lastIndex: max(lastIndex, index), unknownField: unknownField)
  }

  /// The bytes to append to a snapshot stream so that decoding it has the effect of `restored(at:)`.
  package static func ending(restoredAt index: UInt64) -> [UInt8] {
    indexRecord(IndexName.restore, index) + indexRecord(IndexName.consulTerm, 0)
  }

  /// The bytes to append to a snapshot stream that a leader of Consul sends. They stand for the barrier at the beginning of its
  /// term, which the receiver does not get (`CommandOrigin`).
  package static func ending(sentByConsulIn term: UInt64) -> [UInt8] { indexRecord(IndexName.consulTerm, term) }

  private static func indexRecord(_ name: String, _ value: UInt64) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.raw([SnapshotRecord.index])
    SnapshotIndex(key: name, value: value).encode(&writer)
    return writer.bytes
  }
}
