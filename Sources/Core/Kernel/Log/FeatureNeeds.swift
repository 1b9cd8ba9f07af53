import Model

/// What servers must support before a command may be logged.
package struct FeatureNeeds: Sendable, Hashable {
  /// The servers of this datacenter apply the command.
  package var local: [LogFeature] = []
  /// The servers of the secondary datacenters replicate its result.
  package var replicated: [LogFeature] = []
  /// Whether the result is outside the default namespace, which is the only one that Consul replicates.
  package var isInNamespace = false
}

extension Command {
  package var needs: FeatureNeeds {
    // Other partitions exist in one datacenter only.
    var needs = FeatureNeeds(local: features, replicated: scope.isDefaultPartition ? body.replicatedFeatures : [])
    needs.isInNamespace = !scope.isDefault
    return needs
  }
}
