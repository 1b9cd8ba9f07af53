package import Model

/// The difference between two snapshots that differ only in endpoints.
package struct SnapshotChanges: Record {
  /// Marks a response that has changes instead of a snapshot. Its value is the hash of the snapshot that they apply to.
  package static let header = "X-Consul-Changes-Since"

  package var endpoints: [EndpointChange] = []

  package init() {}

  package static let schema = Schema<SnapshotChanges>("SnapshotChanges") {
    $0.field("Endpoints", \.endpoints, .omitEmpty)
  }
}

/// Replaces a range of a cluster's endpoints.
package struct EndpointChange: Record {
  package var cluster = ""
  /// The position of the range.
  package var start = 0
  /// Its length.
  package var removed = 0
  package var added: [ProxyEndpoint] = []

  package init() {}

  /// The range reaches from the first to the last difference.
  package init(of cluster: String, from old: [ProxyEndpoint], to new: [ProxyEndpoint]) {
    let difference = old.differingRanges(from: new)
    self.cluster = cluster
    start = difference.own.lowerBound
    removed = difference.own.count
    added = Array(new[difference.other])
  }

  package static let schema = Schema<EndpointChange>("EndpointChange") {
    $0.field("Cluster", \.cluster)
    $0.field("Start", \.start)
    $0.field("Removed", \.removed)
    $0.field("Added", \.added, .omitEmpty)
  }
}

extension ProxySnapshot {
  /// - Returns: the clusters that have changed; nil if the changes do not fit this snapshot, which then stays as it is.
  package mutating func apply(_ changes: SnapshotChanges) -> [ProxyCluster]? {
    var byName = Dictionary(changes.endpoints.map { ($0.cluster, $0) }) { first, _ in first }
    var changed: [(place: Int, cluster: ProxyCluster)] = []
    for place in clusters.indices where !byName.isEmpty {
      guard let change = byName.removeValue(forKey: clusters[place].name) else { continue }
      var cluster = clusters[place]
      let count = cluster.endpoints.count
      guard (0...count).contains(change.start), (0...count - change.start).contains(change.removed) else { return nil }
      cluster.endpoints.replaceSubrange(change.start..<change.start + change.removed, with: change.added)
      changed.append((place, cluster))
    }
    guard changed.count == changes.endpoints.count else { return nil }
    for (place, cluster) in changed { clusters[place] = cluster }
    return changed.map(\.cluster)
  }
}
