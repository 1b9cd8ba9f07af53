import Crypto
package import Model
import ProconsulKernel
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects

/// What a server tells the leader about its state.
package struct StateHashes: Record {
  package static let method = "Operator.StateHashes"

  /// Releases may encode the same state differently, so only the hashes of one build are compared.
  var build = ""
  /// A random number for each start of the server.
  var process: UInt64 = 0
  /// The log index of the last state that it has hashed; 0 if there is none.
  var index: UInt64 = 0
  /// By the name of the table.
  var tables: [String: UInt64] = [:]
  /// Whether it has been told that it differs.
  var isSuspended = false

  package init() {}

  package static let schema = Schema<StateHashes>("StateHashes") {
    $0.field("Build", \.build)
    $0.field("Process", \.process)
    $0.field("Index", \.index)
    $0.field("Tables", \.tables)
    $0.field("Suspended", \.isSuspended)
  }
}

extension StateSnapshot {
  /// A hash of the records that a snapshot would have of each table. It takes about as long as writing one.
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
