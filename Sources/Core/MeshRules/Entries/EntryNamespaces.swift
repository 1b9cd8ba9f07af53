import Model

extension ConfigEntry {
  /// The rules without namespaces. Routers, splitters and exports may still have the fields, which are then ignored.
  func refuseNamespaces() throws(ConfigEntryError) {
    for (place, namespace, partition) in self.as(ServiceResolver.self)?.references ?? [] {
      try refuseUnsupported([("Namespace", namespace), ("Partition", partition)], place)
    }
    let isIgnored = kind == .serviceRouter || kind == .serviceSplitter
    try require(
      scope.isDefault && !record.common.namesNamespaces && (isIgnored || otherScopes.isEmpty),
      "the entry names a namespace: set tenancy.enabled on all servers")
  }

  /// The rules with them.
  func checkNamespaces() throws(ConfigEntryError) {
    try require(
      scope.isDefault || kind.traits.isNamespaced, "\(kind.rawValue) holds for all namespaces; remove Namespace")
    try require(
      scope != .allNamespaces || (kind == .serviceIntentions && name == anyService),
      "only the service-intentions named \"*\" can have the Namespace \"*\"; name one namespace")
    for other in otherScopes.sorted() where other != .allNamespaces || wildcardReferences.isEmpty {
      if let problem = other.nameProblem { throw ConfigEntryError(problem) }
    }
    for reference in wildcardReferences.lazy.map({ $0.target(from: scope) }) where reference.scope == .allNamespaces {
      try require(
        reference.name == anyService,
        "\(reference.name.goQuoted) is in the Namespace \"*\"; name its namespace, or use \"*\" as the Name too")
    }
    for partition in partitions {
      try require(
        Scope(namespace: partition).isDefault,
        "there is no partition \(partition.goQuoted); use \"default\", or name none")
    }
    for service in self.as(ExportedServices.self)?.services ?? [] {
      try require(
        Scope(namespace: service.namespace).isDefault,
        "only services of the default namespace can be exported; remove the Namespace of \(service.name.goQuoted)")
    }
  }

  /// The references that may stand for all services of all namespaces.
  private var wildcardReferences: [any NamespaceReference] {
    switch record {
    case let intentions as ServiceIntentions: intentions.sources
    case let gateway as IngressGateway: gateway.listeners.flatMap(\.services)
    case let gateway as TerminatingGateway: gateway.services
    default: []
    }
  }

  private var partitions: [String] {
    switch record {
    case let router as ServiceRouter: router.routes.compactMap(\.destination?.partition)
    case let splitter as ServiceSplitter: splitter.splits.map(\.partition)
    case let resolver as ServiceResolver: resolver.references.map(\.partition)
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
