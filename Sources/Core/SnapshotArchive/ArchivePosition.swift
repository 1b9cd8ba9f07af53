import Model

/// The place of an archive's state in the history of its cluster. Unlike the archive's date, it depends on no clock.
package struct ArchivePosition: Sendable, Equatable {
  /// "" if the archive does not name its cluster.
  package var cluster: String
  /// When the cluster was bootstrapped, in Unix seconds; 0 if the archive does not say.
  package var clusterCreatedAt: Int64
  package var index: UInt64
  /// The IDs of the cluster's servers.
  package var servers: Set<String>

  package init(cluster: String, clusterCreatedAt: Int64 = 0, index: UInt64, servers: Set<String> = []) {
    self.cluster = cluster
    self.clusterCreatedAt = clusterCreatedAt
    self.index = index
    self.servers = servers
  }

  init(_ metadata: SnapshotArchiveMetadata) {
    self.init(
      cluster: metadata.configuration.clusterID, clusterCreatedAt: metadata.configuration.clusterCreatedAt,
      index: metadata.index,
      servers: Set(metadata.configuration.servers.map(\.id)))
  }

  /// Whether both are known to be from one cluster, and this one has later writes.
  func follows(_ other: ArchivePosition) -> Bool { !cluster.isEmpty && cluster == other.cluster && index > other.index }
}
