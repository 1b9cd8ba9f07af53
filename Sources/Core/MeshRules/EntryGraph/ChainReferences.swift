package import Model

/// An entry by which the discovery chain of its service can lead to other services.
package protocol ChainEntry: ConfigEntryRecord {
  /// The services in the entry's own namespace that it refers to. References to other namespaces are not followed,
  /// because one namespace must not block changes in another.
  var destinations: [String] { get }
}

/// The references between services in config entries, in both directions. References by routers only apply to the first
/// service of a chain; those by splitters and resolvers apply to every service of a chain.
struct ChainReferences<Source: ConfigEntrySource> {
  let source: Source

  /// Every service with its own router, splitter or resolver.
  var services: Set<String> {
    Set(
      source.entries(ServiceRouter.self).map(\.name) + source.entries(ServiceSplitter.self).map(\.name)
        + source.entries(ServiceResolver.self).map(\.name))
  }

  /// The service and all services whose chains can lead to it.
  func leading(to service: String) -> Set<String> {
    let near = closure(of: [service]) { origins(ServiceSplitter.self, $0) + origins(ServiceResolver.self, $0) }
    return near.union(near.flatMap { origins(ServiceRouter.self, $0) })
  }

  /// The service and all services that its chain can lead to.
  func reached(from service: String) -> Set<String> {
    closure(of: [service] + destinations(ServiceRouter.self, service)) {
      destinations(ServiceSplitter.self, $0) + destinations(ServiceResolver.self, $0)
    }
  }

  // Lookups ignore case, but references do not.

  private func origins(_ kind: (some ChainEntry).Type, _ service: String) -> [String] {
    source.entries(kind, leadingTo: service).filter { $0.destinations.contains(service) }.map(\.name)
  }

  private func destinations(_ kind: (some ChainEntry).Type, _ service: String) -> [String] {
    guard let entry = source.entry(kind, service), entry.name == service else { return [] }
    return entry.destinations
  }

  private func closure(of start: [String], _ neighbours: (String) -> [String]) -> Set<String> {
    var found = Set(start)
    var open = Array(found)
    while let next = open.popLast() {
      for neighbour in neighbours(next) where found.insert(neighbour).inserted { open.append(neighbour) }
    }
    return found
  }
}

extension ConfigEntrySource {
  /// The service and all services whose discovery chains can lead to it.
  package func chains(leadingTo service: String) -> Set<String> { ChainReferences(source: self).leading(to: service) }

  /// All services of the discovery chains that can lead to a service.
  package func services(sharingChainsWith service: String) -> [String] {
    chains(leadingTo: service).flatMap(ChainReferences(source: self).reached)
  }

  /// Every service with its own router, splitter or resolver.
  package var servicesWithChains: Set<String> { ChainReferences(source: self).services }
}

extension ChainEntry {
  fileprivate func own(_ references: [(name: String, namespace: String, partition: String)]) -> [String] {
    references.filter { !$0.name.isEmpty && service($0.name, in: $0.namespace, $0.partition).scope == scope }.map(
      \.name)
  }
}

extension ServiceRouter: ChainEntry {
  package var destinations: [String] {
    own(routes.compactMap(\.destination).map { ($0.service, $0.namespace, $0.partition) })
  }
}

extension ServiceSplitter: ChainEntry {
  package var destinations: [String] { own(splits.map { ($0.service, $0.namespace, $0.partition) }) }
}

extension ServiceResolver: ChainEntry {
  /// Includes services at peers, since local entries for the same names apply to them.
  package var destinations: [String] {
    var services = redirect.map { [($0.service, $0.namespace, $0.partition)] } ?? []
    for failover in failover.values {
      services.append((failover.service, failover.namespace, ""))
      services += failover.targets.map { ($0.service, $0.namespace, $0.partition) }
    }
    return own(services)
  }
}
