import Model

extension ConfigEntry {
  /// Validates the entry for a cluster without namespaces. Routers, splitters and exports may still set the namespace
  /// fields, which are then ignored.
  func refuseNamespaces() throws(ConfigEntryError) {
    for (place, namespace, partition) in self.as(ServiceResolver.self)?.references ?? [] {
      try refuseUnsupported([("Namespace", namespace), ("Partition", partition)], place)
    }
    for member in self.as(SamenessGroup.self)?.members ?? [] {
      try require(
        Scope(partition: member.partition).isDefault, "the group names a partition: set tenancy.enabled on all servers")
    }
    let isIgnored = kind == .serviceRouter || kind == .serviceSplitter
    try require(
      scope.isDefault && !record.common.namesNamespaces
        && self.as(ExportedServices.self)?.exportsNamespacesToPeers != true && (isIgnored || otherScopes.isEmpty),
      "the entry names a namespace: set tenancy.enabled on all servers")
  }

  /// Validates the entry for a cluster with namespaces.
  func checkNamespaces() throws(ConfigEntryError) {
    try require(
      scope.isDefaultNamespace || kind.traits.isNamespaced,
      "\(kind.rawValue) applies to all namespaces; remove Namespace")
    try require(
      !scope.isAllNamespaces || (kind == .serviceIntentions && name == anyService),
      "only the service-intentions named \"*\" can have the Namespace \"*\"; name one namespace")
    for other in otherScopes.sorted() {
      let isWildcard = other.isAllNamespaces && !wildcardReferences.isEmpty
      if let problem = (isWildcard ? other.defaultNamespace : other).nameProblem { throw ConfigEntryError(problem) }
      try require(
        other.isInSamePartition(as: scope) || Self.kindsAcrossPartitions.contains(kind),
        "\(kind.rawValue) cannot name another partition; name a service whose service-resolver redirects there")
    }
    for reference in wildcardReferences.lazy.map({ $0.target(from: scope) }) where reference.scope.isAllNamespaces {
      try require(
        reference.name == anyService,
        "\(reference.name.goQuoted) is in the Namespace \"*\"; name its namespace, or use \"*\" as the Name too")
    }
    for service in self.as(ExportedServices.self)?.services ?? [] { try service.checkScopes() }
  }

  private static let kindsAcrossPartitions: Set<ConfigEntryKind> = [
    .serviceIntentions, .serviceDefaults, .serviceRouter, .serviceSplitter, .serviceResolver,
  ]

  /// The references that may stand for all services of all namespaces.
  private var wildcardReferences: [any NamespaceReference] {
    switch record {
    case let intentions as ServiceIntentions: intentions.sources
    case let gateway as IngressGateway: gateway.listeners.flatMap(\.services)
    case let gateway as TerminatingGateway: gateway.services
    default: []
    }
  }

}

extension ServiceResolver {
  fileprivate var references: [(place: String, namespace: String, partition: String)] {
    var references = redirect.map { [("Redirect", $0.namespace, $0.partition)] } ?? []
    for (subset, failover) in failover.sorted(by: { bytewiseLess($0.key, $1.key) }) {
      let place = "Failover[\(subset.goQuoted)]"
      references.append((place, failover.namespace, ""))
      references += failover.targets.enumerated().map { ("\(place).Targets[\($0)]", $1.namespace, $1.partition) }
    }
    return references
  }
}

extension ExportedService {
  fileprivate func checkScopes() throws(ConfigEntryError) {
    let place = Scope.default.with(namespace: namespace)

    try require(
      !place.isAllNamespaces || name == anyService,
      "\(name.goQuoted) is in the Namespace \"*\"; name its namespace, or use \"*\" as the Name too")
    for scope in (place.isAllNamespaces ? [] : [place]) + consumers.map({ Scope(partition: $0.partition) }) {
      if let problem = scope.nameProblem { throw ConfigEntryError(problem) }
    }
  }
}
