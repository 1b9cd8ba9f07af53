/// A file of a server that is missing, or not as it was written.
package struct StorageDamage: Sendable, Equatable {
  /// Raw values are those of the label `file` of the metrics.
  package enum File: String, Sendable {
    case log, snapshot, term, commit
    case clusterID = "cluster-id"
  }

  package var file: File
  package var error: StorageError
}
