/// The row names of the index table (wire/raft.md part D). Each subject adds its own in an extension.
package enum IndexName {
  /// The log index of the last restore.
  package static let restore = "snapshot-restore"
  /// Contains the last term in which a server of Consul led, instead of an index.
  package static let consulTerm = "consul-leader-term"
  /// The log index at which a namespace or a partition was last removed.
  package static let namespaceRemoval = "namespace-removal"
}
