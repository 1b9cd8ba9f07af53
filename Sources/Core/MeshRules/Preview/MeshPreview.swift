package import Model

/// Compares what proxies do before and after a change of config entries.
package struct MeshPreview<Source: ConfigEntrySource> {
  /// The part of a service's traffic that one route sends to one target.
  struct Share {
    /// The position of the route in its router, from 1; 0 for the traffic that no route matches.
    var route = 0
    var match: ServiceRouteMatch?
    var percent: Float = 100
    var target: DiscoveryTarget
    /// The target itself if it has a healthy instance, or else the first of its failover targets that has one.
    var serving: DiscoveryTarget?
  }

  let before: Source
  let after: Source
  let changed: [ConfigEntryID]
  let datacenter: String
  let allowsByDefault: Bool
  private let isHealthy: (DiscoveryTarget, Source) -> Bool
  /// The services whose traffic the change may send elsewhere.
  private(set) var rerouted: [(service: ServiceName, before: [Share], after: [Share])] = []

  /// - Parameter isHealthy: whether a target in this datacenter has a healthy instance with the given entries.
  package init(
    from before: Source, to after: Source, changing changed: [ConfigEntryID], datacenter: String, allowsByDefault: Bool,
    isHealthy: @escaping (DiscoveryTarget, Source) -> Bool
  ) {
    self.before = before
    self.after = after
    self.changed = changed
    self.datacenter = datacenter
    self.allowsByDefault = allowsByDefault
    self.isHealthy = isHealthy
    rerouted = affectedServices.sorted { $0.precedes($1) }.map {
      ($0, shares(of: $0, in: before), shares(of: $0, in: after))
    }
  }

  private var affectedServices: Set<ServiceName> {
    var origins: Set<ServiceName> = []
    for id in changed {
      switch id.kind {
      case .serviceDefaults, .serviceRouter, .serviceSplitter, .serviceResolver: origins.insert(id.service)
      case .terminatingGateway:
        let linked = before.entry(TerminatingGateway.self, id.service)?.services ?? []
        origins.formUnion(linked.filter { $0.name != anyService }.map { $0.target(from: id.home) })
      case .samenessGroup:
        for scope in after.in(id.home).scopes {
          origins.formUnion(after.in(scope).servicesWithChains.map { ServiceName($0, in: scope) })
        }
      default: break
      }
    }
    if origins.isEmpty { return [] }
    // No index covers references between namespaces, so scan the entries of each namespace.
    for scope in after.allScopes {
      func add(_ kind: (some ChainEntry).Type) {
        for entry in after.in(scope).entries(kind) where entry.common.namesNamespaces { origins.insert(entry.service) }
      }
      add(ServiceRouter.self)
      add(ServiceSplitter.self)
      add(ServiceResolver.self)
    }
    return Set(
      origins.flatMap { origin in
        after.in(origin.scope).chains(leadingTo: origin.name).map { ServiceName($0, in: origin.scope) }
      })
  }

  /// How the service's traffic is divided among targets; empty if its chain cannot be compiled.
  func shares(of service: ServiceName, in source: Source) -> [Share] {
    let compiler = DiscoveryChainCompiler(datacenter: datacenter, trustDomain: "")
    guard let chain = try? compiler.compile(service.name, in: source.in(service.scope)) else { return [] }
    func shares(from key: String) -> [Share] {
      guard let node = chain.nodes[key] else { return [] }
      if let resolver = node.resolver, let target = chain.targets[resolver.target] {
        let candidates = [target] + (resolver.failover?.targets ?? []).compactMap { chain.targets[$0] }
        // The instances of other datacenters and peers are unknown here, and count as healthy.
        return [Share(target: target, serving: candidates.first { !isLocal($0) || isHealthy($0, source) })]
      }
      var found: [Share] = []
      for split in node.splits where split.weight > 0 {
        for var share in shares(from: split.nextNode) {
          share.percent = split.weight
          if let same = found.firstIndex(where: { $0.target.id == share.target.id }) {
            found[same].percent += share.percent
          } else {
            found.append(share)
          }
        }
      }
      for (position, route) in node.routes.enumerated() {
        // The compiler appends the default route.
        let isDefault = position == node.routes.count - 1
        let match = isDefault ? nil : route.definition?.match
        for var share in shares(from: route.nextNode) {
          share.route = isDefault ? 0 : position + 1
          share.match = match
          found.append(share)
        }
        if route.matchesEverything { break }
      }
      return found
    }
    return shares(from: chain.startNode)
  }

  /// Whether this datacenter knows the target's instances and decides on calls to them.
  func isLocal(_ target: DiscoveryTarget) -> Bool {
    target.datacenter == datacenter && target.peer.isEmpty && !target.external
  }

  /// The local services that receive these shares.
  func ends(_ shares: [Share]) -> [ServiceName] {
    Array(Set(shares.map { $0.serving ?? $0.target }.filter(isLocal).map(\.serviceName)))
  }

  func label(of target: DiscoveryTarget) -> String {
    let subset = target.serviceSubset.isEmpty ? "" : "subset \(target.serviceSubset) of "
    return subset + target.serviceName.label
      + (target.peer.isEmpty ? " in \(target.datacenter)" : " at peer \(target.peer)")
  }
}

extension DiscoveryRoute {
  /// Whether the route matches all requests, so that later routes get none.
  fileprivate var matchesEverything: Bool {
    guard var http = definition?.match?.http else { return true }
    if http.pathPrefix == "/" { http.pathPrefix = "" }
    return http.isEmptyValue
  }
}
