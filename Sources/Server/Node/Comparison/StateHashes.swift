import Crypto
package import Model
import ProconsulKernel
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects

/// What a server reports to the leader about its state.
package struct StateHashes: Record {
  package static let method = "Operator.StateHashes"

  /// The server's build. Releases may encode the same state differently, so only hashes from the same build are
  /// compared.
  var build = ""
  /// The highest data format that the server reads; 0 for a release without format numbers.
  var newestFormat: UInt64 = 0
  /// A random number that identifies the server's process. It changes at each start.
  var process: UInt64 = 0
  /// The log index of the last state that the server hashed; 0 if there is none.
  var index: UInt64 = 0
  /// The hash of each table, keyed by table name.
  var tables: [String: UInt64] = [:]
  /// Whether the server has been told that its state differs.
  var isSuspended = false

  package init() {}

  package static let schema = Schema<StateHashes>("StateHashes") {
    $0.field("Build", \.build)
    $0.field("NewestFormat", \.newestFormat)
    $0.field("Process", \.process)
    $0.field("Index", \.index)
    $0.field("Tables", \.tables)
    $0.field("Suspended", \.isSuspended)
  }
}

extension StateSnapshot {
  /// For each table, a hash of the records that a snapshot would contain. This takes about as long as writing a
  /// snapshot.
  ///
  /// The table of indexes is left out: restoring a snapshot adds rows to it, and it holds no data.
  func tableHashes(key: [UInt8]) throws -> [String: UInt64] {
    var hashes: [String: UInt64] = [:]
    for section in Subjects.snapshotFormat.sections where section.type != SnapshotRecord.index {
      var hash = HMAC<SHA256>(key: SymmetricKey(data: key + [section.type]))
      try write(section.compared) { hash.update(data: $0) }
      hashes[SnapshotRecordReader.name(ofType: section.type)] = hash.finalize().prefix(8).reduce(0) {
        $0 << 8 | UInt64($1)
      }
    }
    return hashes
  }
}
