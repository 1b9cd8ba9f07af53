package import Model

/// The progress of ACL replication in a secondary datacenter.
package struct ACLReplicationStatus: Record, Equatable {
  package var enabled = false
  package var running = false
  package var sourceDatacenter = ""
  /// `policies`, or `tokens` if tokens are replicated too.
  package var replicationType = ""
  /// The primary's index of the replicated policies.
  package var replicatedIndex: UInt64 = 0
  package var replicatedRoleIndex: UInt64 = 0
  package var replicatedTokenIndex: UInt64 = 0
  package var lastSuccess = Timestamp()
  package var lastError = Timestamp()
  package var lastErrorMessage = ""

  package init() {}

  package static let schema = Schema<ACLReplicationStatus>("structs.ACLReplicationStatus") {
    $0.field("Enabled", \.enabled)
    $0.field("Running", \.running)
    $0.field("SourceDatacenter", \.sourceDatacenter)
    $0.field("ReplicationType", \.replicationType)
    $0.field("ReplicatedIndex", \.replicatedIndex)
    $0.field("ReplicatedRoleIndex", \.replicatedRoleIndex)
    $0.field("ReplicatedTokenIndex", \.replicatedTokenIndex)
    $0.field("LastSuccess", \.lastSuccess)
    $0.field("LastError", \.lastError)
    $0.field("LastErrorMessage", \.lastErrorMessage)
  }
}
