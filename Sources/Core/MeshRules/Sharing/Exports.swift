package import Model

/// A service or wildcard of the `exported-services` entry, with its sameness groups replaced by their members.
package struct Export: Sendable, Equatable {
  /// The name and the namespace may be `*`.
  package var service: ServiceName
  package var peers: [String] = []
  /// The importing partitions in lower case, excluding the exporting partition.
  package var partitions: [String] = []
}

extension ConfigEntrySource {
  /// What this partition exports.
  package var exports: [Export] {
    guard let entry = entry(ExportedServices.self, scope.partition) else { return [] }
    return entry.services.flatMap { exported -> [Export] in
      let place = scope.with(namespace: exported.namespace)
      var export = Export(service: ServiceName(exported.name, in: place))
      for consumer in exported.consumers {
        if !consumer.peer.isEmpty { export.peers.append(consumer.peer) }
        if !consumer.partition.isEmpty, entry.common.namesNamespaces {
          export.partitions.append(consumer.partition.folded)
        }
        for member in consumer.samenessGroup.isEmpty ? [] : members(ofGroup: consumer.samenessGroup) {
          if member.peer.isEmpty {
            export.partitions.append(member.partition)
          } else if entry.exportsNamespacesToPeers || place.isDefaultNamespace || place.isAllNamespaces {
            export.peers.append(member.peer)
          }
        }
      }
      export.partitions.removeAll { $0 == scope.partition }
      if entry.exportsNamespacesToPeers || place.isDefaultNamespace || export.peers.isEmpty { return [export] }
      let toPeers = Export(service: ServiceName(exported.name, in: scope.defaultNamespace), peers: export.peers)
      return [Export(service: export.service, partitions: export.partitions), toPeers]
    }
  }

  /// The other partitions that may use a service of this namespace, because the service or a chain that leads to it is
  /// exported to them.
  package func partitions(importing service: String) -> Set<String> {
    let exports = exports.filter { !$0.partitions.isEmpty }
    // The servers' own `consul` service is never exported.
    if exports.isEmpty || (scope.isDefault && service.isSameName(as: "consul")) { return [] }
    let names = chains(leadingTo: service).map { ServiceName($0, in: scope) }
    return Set(exports.filter { names.contains(where: $0.service.covers) }.flatMap(\.partitions))
  }

  /// Whether this partition exports anything to another.
  package func exportsAnything(to partition: String) -> Bool { exports.contains { $0.partitions.contains(partition) } }
}
