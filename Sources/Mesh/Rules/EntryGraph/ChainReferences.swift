import Model

/// The references between services in config entries, in both directions.
struct ChainReferences {
  /// Every service with its own router, splitter or resolver.
  private(set) var services: Set<String> = []
  /// References by routers, which only apply to the first service of a chain.
  private var routes = Edges()
  /// References by splitters and resolvers, which apply to every service of a chain.
  private var steps = Edges()

  init(_ source: some ConfigEntrySource) {
    for router in source.entries(ServiceRouter.self) {
      services.insert(router.name)
      routes.add(router.name, router.routes.compactMap { $0.destination?.service })
    }
    for splitter in source.entries(ServiceSplitter.self) {
      services.insert(splitter.name)
      steps.add(splitter.name, splitter.splits.map(\.service))
    }
    for resolver in source.entries(ServiceResolver.self) {
      services.insert(resolver.name)
      steps.add(resolver.name, resolver.destinations)
    }
  }

  /// The service and all services whose chains can lead to it.
  func leading(to service: String) -> Set<String> {
    let near = Self.closure(of: [service], in: steps.origins)
    return near.union(near.flatMap { routes.origins[$0] ?? [] })
  }

  /// The service and all services that its chain can lead to.
  func reached(from service: String) -> Set<String> {
    Self.closure(of: [service] + (routes.destinations[service] ?? []), in: steps.destinations)
  }

  private static func closure(of start: [String], in edges: [String: Set<String>]) -> Set<String> {
    var found = Set(start)
    var open = start
    while let next = open.popLast() {
      for neighbour in edges[next] ?? [] where found.insert(neighbour).inserted { open.append(neighbour) }
    }
    return found
  }

  private struct Edges {
    private(set) var destinations: [String: Set<String>] = [:]
    private(set) var origins: [String: Set<String>] = [:]

    mutating func add(_ service: String, _ destinations: [String]) {
      for destination in destinations where !destination.isEmpty && destination != service {
        self.destinations[service, default: []].insert(destination)
        origins[destination, default: []].insert(service)
      }
    }
  }
}

extension ServiceResolver {
  /// The services in the entry, including those at peers, since local entries for the same names apply to them.
  fileprivate var destinations: [String] {
    var services = redirect.map { [$0.service] } ?? []
    for failover in failover.values {
      services.append(failover.service)
      services += failover.targets.map(\.service)
    }
    return services
  }
}
