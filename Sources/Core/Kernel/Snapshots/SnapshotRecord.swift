import Model
import ProconsulStore

/// The record types of a snapshot stream (wire/snapshot.md). Each subject adds its own in an extension.
package enum SnapshotRecord {
  package static let index: UInt8 = 16
  package static let chunking: UInt8 = 29
  /// The first type of Consul Enterprise.
  package static let firstEnterprise: UInt8 = 64
}

/// The header of a snapshot stream.
struct SnapshotHeader: Record {
  var lastIndex: UInt64 = 0

  static let schema = Schema<SnapshotHeader>("fsm.SnapshotHeader") { $0.field("LastIndex", \.lastIndex) }
}

/// A row of the index table in a snapshot.
struct SnapshotIndex: Record {
  var key = ""
  var value: UInt64 = 0
  /// Repeats the value of a stamp. Consul skips this field, whereas our releases without format numbers refuse to restore it.
  var format: UInt64 = 0

  static let schema = Schema<SnapshotIndex>("state.IndexEntry") {
    $0.field("Key", \.key)
    $0.field("Value", \.value)
    $0.field("DataFormat", \.format, .omitEmptyOnWire)
  }
}

extension DataFormat {
  /// The record that gives a snapshot at least this format. It comes first, so that no reader trips over a newer record.
  package var snapshotStamp: [UInt8] {
    let row = SnapshotIndex(key: IndexName.dataFormat, value: number, format: number)
    return self > .unnumbered ? [SnapshotRecord.index] + row.messagePack : []
  }
}

extension RestoredState {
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
