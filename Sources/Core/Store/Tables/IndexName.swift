/// The row names of the index table (wire/raft.md part D). Each subject adds its own in an extension.
package enum IndexName {
  /// The log index of the last restore.
  package static let restore = "snapshot-restore"
  /// Contains the last term in which a server of Consul led, instead of an index.
  package static let consulTerm = "consul-leader-term"
  /// Contains the `DataFormat` instead of an index. Consul preserves the rows that it does not know.
  package static let dataFormat = "data-format"
  /// Contains the identity of the history instead of an index.
  package static let historyID = "kv-history-id"
  /// In the default namespace of a partition: the log index at which another of its namespaces was last removed.
  package static let namespaceRemoval = "namespace-removal"
  /// The log index at which a partition, or a namespace of any but the default partition, was last removed.
  package static let removalInPartitions = "removal-in-partitions"
}
