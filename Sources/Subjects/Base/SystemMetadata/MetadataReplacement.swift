import Model
import ProconsulKernel
package import ProconsulStore

/// In a snapshot, an entry with this value removes the earlier entries whose keys begin with its own key.
private let replacementMark = Secret("<replaced>")

extension StateSnapshot {
  /// Snapshot records that replace a snapshot's entries below a prefix with the entries of this state.
  package func recordsReplacingMetadata(prefix: String) -> [UInt8] {
    var mark = SystemMetadataEntry()
    mark.key = prefix
    mark.value = replacementMark
    return ([mark] + systemMetadata(prefix: prefix).value.map(\.value)).flatMap {
      [SnapshotRecord.systemMetadata] + $0.messagePack
    }
  }
}

extension StateTransaction {
  /// Restores an entry of a snapshot.
  mutating func restore(_ entry: SystemMetadataEntry) {
    guard entry.value == replacementMark else { return store(entry) }
    for row in Array(tables.systemMetadata.rows.values(prefix: .of(entry.key))) {
      tables.systemMetadata.remove(.of(row.value.key), owner: owner)
    }
  }
}
