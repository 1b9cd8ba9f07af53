import Model

/// The rules for discovery chains and the entries that depend on them.
struct ChainRules<Before: ConfigEntrySource, After: ConfigEntrySource> {
  private let before: Before
  private let source: After
  /// One of the changes that lead from `before` to `source`.
  var change: ConfigEntryChange
  private let references: ChainReferences<After>
  private let compiler: DiscoveryChainCompiler
  private let gateways: [IngressGateway]
  private let exports: PeerExports

  init(_ change: ConfigEntryChange, from before: Before, to after: After, datacenter: String) {
    self.before = before
    self.change = change
    source = after
    references = ChainReferences(source: source)
    // Target names are irrelevant here.
    compiler = DiscoveryChainCompiler(datacenter: datacenter, trustDomain: "")
    gateways = source.entries(IngressGateway.self)
    exports = PeerExports(
      source.exports.filter { $0.service.scope == before.scope || $0.service.scope.isAllNamespaces })
  }

  /// - Throws: for the first affected chain that cannot be compiled, or conflicts with entries that depend on it.
  func check() throws(ConfigEntryError) {
    let services = concernedServices
    let listeners = listeners(of: Set(services))
    for service in services { try check(service, listeners[service] ?? []) }
    if case .put(let entry) = change, let gateway = entry.as(IngressGateway.self) {
      try checkOtherNamespaces(of: gateway)
    }
  }

  private func checkOtherNamespaces(of gateway: IngressGateway) throws(ConfigEntryError) {
    for listener in gateway.listeners {
      for service in listener.services where !service.namespace.isEmpty && service.name != anyService {
        let chain = try compile(service.name, in: source.in(service.target(from: gateway.scope).scope))
        try check([(gateway.name, listener.protocol)], of: chain)
      }
    }
  }

  private func compile(_ service: String, in source: After) throws(ConfigEntryError)
    -> CompiledDiscoveryChain
  {
    do { return try compiler.compile(service, in: source) } catch { throw ConfigEntryError(error.description) }
  }

  private typealias Listener = (gateway: String, protocol: String)

  /// The ingress listeners that name each of the services.
  private func listeners(of services: Set<String>) -> [String: [Listener]] {
    var found: [String: [Listener]] = [:]
    if services.isEmpty { return found }
    for gateway in gateways {
      for listener in gateway.listeners {
        for service in listener.services where service.namespace.isEmpty && services.contains(service.name) {
          found[service.name, default: []].append((gateway.name, listener.protocol))
        }
      }
    }
    return found
  }

  /// The services whose chains the change can affect: its own first, then the others in order.
  private var concernedServices: [String] {
    let services: Set<String>
    switch change.kind {
    case .serviceRouter: services = [change.name]
    case .serviceDefaults, .serviceSplitter, .serviceResolver: services = references.leading(to: change.name)
    case .proxyDefaults, .samenessGroup: services = all
    case .serviceIntentions: services = hasPermissions(change.name) ? [change.name] : []
    case .ingressGateway:
      services = source.entry(IngressGateway.self, change.name).map { Set($0.serviceNames) } ?? []
    case .exportedServices: services = exports.includesAll ? references.services.union(exports.names) : exports.names
    default: services = []
    }
    let others = services.subtracting([change.name]).sorted(by: bytewiseLess)
    return services.contains(change.name) ? [change.name] + others : others
  }

  /// All services whose chains any entry depends on.
  private var all: Set<String> {
    var services = references.services.union(exports.names)
    for gateway in gateways { services.formUnion(gateway.serviceNames) }
    for intentions in source.entries(ServiceIntentions.self) where intentions.hasPermissions {
      services.insert(intentions.name)
    }
    services.remove("*")
    return services
  }

  private func check(_ service: String, _ listeners: [Listener]) throws(ConfigEntryError) {
    if exports.include(service) { try checkReach(ofExported: service) }
    let chain = try compile(service, in: source)
    if exports.include(service) { try checkTargets(ofExported: chain) }
    try check(listeners, of: chain)
    if hasPermissions(service), !ServiceProtocol.hasRequests(chain.protocol) {
      throw ConfigEntryError(
        "intentions with Permissions need HTTP, but \(service.goQuoted) has protocol "
          + "\(chain.protocol.goQuoted); \(httpRemedy(for: ServiceName(service, in: source.scope)))")
    }
  }

  private func hasPermissions(_ service: String) -> Bool {
    service != "*" && source.entry(ServiceIntentions.self, service)?.hasPermissions == true
  }

  private func check(_ listeners: [Listener], of chain: CompiledDiscoveryChain) throws(ConfigEntryError) {
    for listener in listeners {
      let expected = listener.protocol.isEmpty ? ServiceProtocol.fallback : listener.protocol
      guard expected != chain.protocol, !tolerates(chain, on: expected, of: listener.gateway) else { continue }
      throw ConfigEntryError(
        "\(chain.serviceName.goQuoted) has protocol \(chain.protocol.goQuoted), but its ingress listener has "
          + "\(expected.goQuoted); give both the same Protocol")
    }
  }

  /// A TCP listener may have a service with a layer 7 protocol as long as its chain uses no layer 7 features, since the author
  /// of the gateway may know better.
  private func tolerates(_ chain: CompiledDiscoveryChain, on `protocol`: String, of gateway: String) -> Bool {
    let isWritten = change.kind == .ingressGateway && change.name == gateway
    return !isWritten && `protocol` == ServiceProtocol.fallback && chain.nodes[chain.startNode]?.resolver != nil
  }

  // MARK: Exports

  /// Services exported to a peer must be local: requests from a peer are not forwarded to other datacenters or peers.
  private func checkReach(ofExported service: String) throws(ConfigEntryError) {
    func refuse(_ what: String) -> ConfigEntryError {
      ConfigEntryError("\(service.goQuoted) is exported to a peer and must resolve locally; remove the \(what)")
    }
    for name in references.reached(from: service).sorted(by: bytewiseLess) {
      guard let resolver = source.entry(ServiceResolver.self, name) else { continue }
      if let redirect = resolver.redirect {
        if !redirect.datacenter.isEmpty { throw refuse("cross-datacenter resolver redirect") }
        if !redirect.peer.isEmpty { throw refuse("cross-peer resolver redirect") }
        if !redirect.samenessGroup.isEmpty { throw refuse("redirect to a sameness group") }
      }
      for failover in resolver.failover.values
      where !failover.datacenters.isEmpty || failover.targets.contains(where: { !$0.datacenter.isEmpty }) {
        throw refuse("cross-datacenter failover")
      }
    }
  }

  /// With a layer 4 protocol, callers at peers expect the known identities, so the chain must not add targets. Failover is
  /// exempt, since it does not apply to peers.
  private func checkTargets(ofExported chain: CompiledDiscoveryChain) throws(ConfigEntryError) {
    // A failover to another partition does not apply to peers.
    let used = chain.primaryTargets + chain.targets.values.filter { $0.partition == chain.partition }
    try require(
      used.allSatisfy { $0.serviceName.scope == source.scope },
      "\(chain.serviceName.goQuoted) is exported to a peer and must stay in its namespace")
    guard !ServiceProtocol.hasRequests(chain.protocol),
      let former = try? compiler.compile(chain.serviceName, in: before)
    else { return }
    let known = Set(former.primaryTargets.map(\.service))
    let added = chain.primaryTargets.filter { !known.contains($0.service) }
    guard let target = added.map(\.id).min(by: bytewiseLess) else { return }
    throw ConfigEntryError(
      "peers that import \(chain.serviceName.goQuoted) over \(chain.protocol.goQuoted) would not trust the new target "
        + "\(target.goQuoted); use an HTTP protocol, or end the export first")
  }
}

extension CompiledDiscoveryChain {
  /// The targets without failover.
  fileprivate var primaryTargets: [DiscoveryTarget] {
    nodes.values.compactMap { node in node.resolver.flatMap { targets[$0.target] } }
  }
}

/// The services exported to peers.
private struct PeerExports {
  /// Whether all services are exported.
  let includesAll: Bool
  /// Explicitly exported services.
  let names: Set<String>

  init(_ exports: [Export]) {
    let services = exports.filter { !$0.peers.isEmpty }.map(\.service)
    includesAll = services.contains { $0.name == "*" }
    names = Set(services.map(\.name)).subtracting(["*"])
  }

  func include(_ service: String) -> Bool { includesAll || names.contains(service) }
}

extension IngressGateway {
  /// The services of the listeners.
  fileprivate var serviceNames: [String] {
    listeners.flatMap { $0.services.filter(\.namespace.isEmpty).map(\.name) }.filter { $0 != "*" }
  }
}

extension ServiceIntentions {
  /// Whether any source has layer 7 permissions.
  fileprivate var hasPermissions: Bool { sources.contains { !$0.permissions.isEmpty } }
}
