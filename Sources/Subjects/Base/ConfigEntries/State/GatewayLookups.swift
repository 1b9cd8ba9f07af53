package import Model
import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The services behind ingress and terminating gateways: those named by the gateways' config entries and, for the wildcard `*`,
/// all matching ones.
extension Tables {
  /// Sorted by name and port.
  package func services(behindGateway name: String) -> [GatewayService] {
    let found =
      (entry(IngressGateway.self, name).map { links(of: $0) } ?? [])
      + (entry(TerminatingGateway.self, name).map { links(of: $0) } ?? [])
    return found.sorted { a, b in
      a.service == b.service ? a.port < b.port : a.service.precedes(b.service)
    }
  }

  private func links(of gateway: IngressGateway) -> [GatewayService] {
    gateway.listeners.flatMap { listener in
      let candidates = { (tables: Tables) in
        tables.names(ofKind: KindOf.connectEnabled).filter { tables.speaks($0, listener.protocol) }
      }
      return expand(gateway.common, listener.services, candidates) { link, service in
        link.port = listener.port
        link.protocol = listener.protocol
        link.hosts = service.hosts
      }
    }
  }

  private func links(of gateway: TerminatingGateway) -> [GatewayService] {
    let candidates = { (tables: Tables) in
      (tables.names(ofKind: KindOf.typical) + tables.destinations).filter(tables.isOutsideMesh)
    }
    return expand(gateway.common, gateway.services, candidates) { link, service in
      link.caFile = service.caFile
      link.certFile = service.certFile
      link.keyFile = service.keyFile
      link.sni = service.sni
      link.autoHostRewrite = !service.disableAutoHostRewrite
    }
  }

  /// One link for each named service and, for the wildcard, for each other candidate.
  private func expand<Service: NamespaceReference>(
    _ gateway: ConfigEntryFields, _ services: [Service], _ candidates: (Tables) -> [String],
    _ fill: (inout GatewayService, Service) -> Void
  ) -> [GatewayService] {
    var taken = Set(services.map { $0.target(from: scope).folded })
    // A wildcard for one namespace takes precedence over the wildcard for all namespaces.
    let ordered = services.filter { $0.namespace != anyService } + services.filter { $0.namespace == anyService }
    return ordered.flatMap { service in
      let target = service.target(from: scope)
      let isWildcard = target.name == anyService
      let names =
        isWildcard
        ? scopes(in: [target.scope]).flatMap { scope in candidates(self.in(scope)).map { ServiceName($0, in: scope) } }
          .filter { taken.insert($0.folded).inserted } : [target]
      return names.map { name in
        var link = GatewayService()
        link.gateway = ServiceName(gateway.name, in: scope)
        link.service = name
        link.gatewayKind = gateway.kind
        link.isFromWildcard = isWildcard
        link.serviceKind = self.in(name.scope).kind(ofService: name.name)
        link.createIndex = gateway.modifyIndex
        link.modifyIndex = gateway.modifyIndex
        fill(&link, service)
        return link
      }
    }
  }

  /// The namespaces that the references in `named` point to.
  fileprivate func scopes(in named: Set<Scope>) -> [Scope] {
    named.contains(where: \.isAllNamespaces) ? scopes : named.sorted()
  }

  /// The gateways of a kind, in any namespace, that expose a service of this namespace.
  package func gateways(_ kind: ConfigEntryKind, leadingTo name: String) -> [ServiceName] {
    let service = ServiceName(name, in: scope)
    switch kind {
    case .ingressGateway:
      let isInMesh = kindNames[.of(KindOf.connectEnabled, name)] != nil
      return (entries(IngressGateway.self) + linkedEntries(IngressGateway.self)).filter { gateway in
        gateway.listeners.contains { listener in
          listener.services.contains {
            $0.target(from: gateway.scope).covers(service)
              && ($0.name != anyService || (isInMesh && speaks(name, listener.protocol)))
          }
        }
      }.map(\.service)
    case .terminatingGateway:
      let isCandidate = hasTerminatingWildcard && isOutsideMesh(name)
      let names = (name == anyService ? [] : [name]) + (isCandidate ? [anyService] : [])
      let others = linkedEntries(TerminatingGateway.self).filter { gateway in
        gateway.services.contains {
          $0.target(from: gateway.scope).covers(service) && ($0.name != anyService || isCandidate)
        }
      }
      return (entries(TerminatingGateway.self, mentioning: names, as: .service(kind)) + others).map(\.service)
    case .apiGateway:
      // A bound gateway also lists the former services of its routes.
      let own = entries(BoundAPIGateway.self).filter { $0.services.routes.contains { $0.service.isSameName(as: name) } }
      return (own.map(\.service) + apiGatewaysElsewhere).filter { gateway in
        self.in(gateway.scope).attachedListeners(of: gateway.name).flatMap(\.services).contains {
          $0.name.folded == service.folded
        }
      }
    default: return []
    }
  }

  /// The API gateways of other namespaces that may have a route into this namespace.
  fileprivate var apiGatewaysElsewhere: [ServiceName] {
    guard hasNamespaces else { return [] }
    let http = (entries(HTTPRoute.self) + linkedEntries(HTTPRoute.self)).flatMap { route in
      route.parents.map { $0.target(from: route.scope) }
    }
    let tcp = (entries(TCPRoute.self) + linkedEntries(TCPRoute.self)).flatMap { route in
      route.parents.map { $0.target(from: route.scope) }
    }
    return Set((http + tcp).map(\.folded)).filter { $0.scope != scope }.sorted { $0.precedes($1) }
  }

  /// What the result of `gateways` depends on, except for the entries of API gateways and their routes.
  package func watch(_ kind: ConfigEntryKind, leadingTo service: ServiceKey) -> [WatchPoint] {
    let defaults = WatchPoint.configEntry(.serviceDefaults, service.name)
    switch kind {
    case .ingressGateway:
      return [.configEntries(kind), .configEntries(.proxyDefaults), defaults, .connect(service)] + linkWatch
    case .terminatingGateway:
      return [service.name, anyService].map { .mentions(of: $0, as: .service(kind)) }
        + (hasTerminatingWildcard ? [defaults, .instances(service)] : []) + linkWatch
    default: return []
    }
  }

  // MARK: Wildcard candidates

  private var hasTerminatingWildcard: Bool {
    isMentioned(anyService, as: .service(.terminatingGateway))
      || linkedEntries(TerminatingGateway.self).contains { $0.services.contains { $0.name == anyService } }
  }

  private func names(ofKind kind: String) -> [String] {
    kindNames.rows.values(prefix: .of(kind, closed: true)).map(\.name)
  }

  private func speaks(_ service: String, _ protocol: String) -> Bool {
    ServiceProtocol.of(service, in: self) == `protocol`
  }

  /// Whether a service is an external destination or has instances that need a terminating gateway. Never true for the
  /// cluster's own servers.
  private func isOutsideMesh(_ service: String) -> Bool {
    if entry(ServiceDefaults.self, service)?.destination != nil { return true }
    if service.isSameName(as: "consul") { return false }
    return services.index(Schemas.ServiceIndex.name).values(prefix: ServiceKey(service).prefix)
      .contains { $0.needsGateway }
  }

  private func kind(ofService name: String) -> String {
    if kindNames[.of(KindOf.typical, name)] != nil { return "service" }
    return entry(ServiceDefaults.self, name)?.destination == nil ? "" : "destination"
  }
}

extension StateSnapshot {
  /// The services behind an ingress or a terminating gateway.
  package func gatewayServices(_ gateway: String) -> QueryResult<[GatewayService]> {
    let services = tables.services(behindGateway: gateway)
    return following(
      services,
      of: [ConfigEntryKind.ingressGateway, .terminatingGateway].compactMap { tables.configEntry($0, gateway) })
  }

  /// The DNS names by which clients outside the mesh reach an ingress or API gateway; empty for other services.
  ///
  /// - Parameter domain: the cluster's DNS domain, without a trailing dot.
  package func dnsNames(ofGateway name: String, datacenter: String, domain: String) -> [String] {
    if let gateway = entry(IngressGateway.self, name) {
      let links = tables.services(behindGateway: name)
      return gateway.dnsNames(of: gateway.listeners, links: links, datacenter: datacenter, domain: domain)
    }
    let gateway = entry(APIGateway.self, name)
    return gateway?.dnsNames(of: attachedListeners(of: name), datacenter: datacenter, domain: domain) ?? []
  }

  /// The links of all gateways.
  package func gatewayServices() -> QueryResult<[GatewayService]> {
    let gateways = configEntries([.ingressGateway, .terminatingGateway]).value
    return following(
      Set(gateways.map(\.name)).sorted(by: bytewiseLess).flatMap { tables.services(behindGateway: $0) }, of: gateways)
  }

  /// The services that have proxies, native instances or a terminating gateway, and the virtual services. External
  /// destinations are not among them.
  package func callableServices(includingVirtual: Bool = true) -> QueryResult<[String]> {
    let gateways = entries(TerminatingGateway.self) + tables.linkedEntries(TerminatingGateway.self)
    let linked = gateways.flatMap { tables.in($0.scope).services(behindGateway: $0.name) }.filter {
      $0.service.scope == scope
    }
    let inMesh = serviceNames(kind: KindOf.connectEnabled).value
    let chains = configEntries(includingVirtual ? ConfigEntry.divertingKinds : [])
    return callable(
      inMesh, linked.map(\.service.name) + chains.value.filter(\.divertsCalls).map(\.name),
      watch: chains.watch + [.index(IndexName.gatewayServices)])
  }

  /// The same among a few names, at a cost that does not depend on the others.
  package func callableServices(among wanted: [String]) -> QueryResult<[String]> {
    let names = wanted.filter { $0 != anyService }
    let inMesh = names.compactMap { tables.kindNames[.of(KindOf.connectEnabled, $0)]?.name }
    let others = names.filter { tables.kindNames[.of(KindOf.connectEnabled, $0)] == nil }
    let linked = others.filter { !tables.gateways(.terminatingGateway, leadingTo: $0).isEmpty }
    let chains = others.flatMap { name in ConfigEntry.divertingKinds.map { configEntry($0, name) } }
    return callable(
      inMesh, linked + chains.compactMap(\.value).filter(\.divertsCalls).map(\.name),
      watch: others.flatMap { tables.watch(.terminatingGateway, leadingTo: ServiceKey($0)) } + chains.flatMap(\.watch))
  }

  private func callable(_ inMesh: [String], _ others: [String], watch: [WatchPoint]) -> QueryResult<[String]> {
    var known = others.isEmpty ? [] : Set(inMesh.map(\.folded))
    let outside = others.filter {
      entry(ServiceDefaults.self, $0)?.destination == nil && known.insert($0.folded).inserted
    }
    let names = IndexName.kindNames(KindOf.connectEnabled)
    return QueryResult(
      index: max(tables.index(of: names), tables.index(of: IndexName.gatewayServices)), value: inMesh + outside,
      watch: watch + [.index(names), .mentions(of: "", as: .destination)])
  }

  /// The instances of the datacenter's mesh gateways, with their checks.
  package func meshGateways() -> QueryResult<[ServiceInstance]> {
    let names = serviceNames(kind: ServiceKind.meshGateway)
    var result = QueryResult<[ServiceInstance]>(index: names.index, value: [], watch: names.watch)
    for name in names.value {
      let found = healthServiceNodes(name)
      result.index = max(result.index, found.index)
      result.value += found.value.filter { $0.service.value.kind == ServiceKind.meshGateway }
      result.watch += found.watch
    }
    return result
  }

  /// The instances of the ingress gateways that expose a service, with their checks.
  package func ingressNodes(_ service: String, peer: String = "") -> QueryResult<[ServiceInstance]> {
    gatewayInstances(.ingressGateway, leadingTo: ServiceKey(service, peer: peer), checks: true)
      .map { complete($0, checks: true) }
  }

  /// The instances of the API gateways that have a route to a service, with their checks.
  package func apiGatewayNodes(_ service: String, peer: String = "") -> QueryResult<[ServiceInstance]> {
    var result = gatewayInstances(.apiGateway, leadingTo: ServiceKey(service, peer: peer), checks: true)
    result.index = max(result.index, configEntryIndex)
    result.watch +=
      [ConfigEntryKind.apiGateway, .boundAPIGateway, .httpRoute, .tcpRoute].map { .configEntries($0) }
      + tables.linkWatch
    for gateway in tables.apiGatewaysElsewhere {
      let bound = read(in: gateway.scope) { $0.configEntry(.boundAPIGateway, gateway.name) }
      result.index = max(result.index, bound.index)
      result.watch += bound.watch
    }
    return result.map { complete($0, checks: true) }
  }

  /// The instances of the gateways of a kind that expose a service. Imported services have none.
  func gatewayInstances(
    _ kind: ConfigEntryKind, leadingTo service: ServiceKey, checks: Bool
  ) -> QueryResult<[ServiceEntry]> {
    guard service.peer.isEmpty else { return QueryResult(index: 0, value: [], watch: [.connect(service)]) }
    let names = tables.gateways(kind, leadingTo: service.name)
    var result = QueryResult<[ServiceEntry]>(
      index: linkIndex(catalog: !names.isEmpty || !tables.isEmpty(kind)), value: [],
      watch: tables.watch(kind, leadingTo: service))
    for name in names {
      let found = read(in: name.scope) { $0.instances(ofGateway: ServiceKey(name.name), kind, checks: checks) }
      result.value += found.value
      result.index = max(result.index, found.index)
      result.watch += found.watch
    }
    return result
  }

  private func instances(ofGateway name: ServiceKey, _ kind: ConfigEntryKind, checks: Bool) -> QueryResult<
    [ServiceEntry]
  > {
    let found = instances(of: name, Schemas.ServiceIndex.name).filter { $0.service.value.kind == kind.rawValue }
    return QueryResult(
      index: serviceIndex(name, exists: !found.isEmpty, checks: checks), value: found,
      watch: [checks ? .index(IndexName.service(name)) : .instances(name)])
  }

  /// A result that depends on the entries of these gateways, and so on the namespaces that they route to.
  private func following<Value>(_ value: Value, of gateways: [ConfigEntry]) -> QueryResult<Value> {
    let named = Set(gateways.flatMap(\.otherScopes) + [scope])
    let ingress = gateways.compactMap { $0.as(IngressGateway.self) }
    var result = read(inEach: tables.scopes(in: named)) { $0.following([Void](), catalog: !gateways.isEmpty, ingress) }
    if named.contains(where: \.isAllNamespaces) {
      result.index = max(result.index, tables.removalIndex)
      result.watch.append(.namespaces)
    }
    return result.map { _ in value }
  }

  /// A result that depends on the gateways' config entries, within one namespace.
  ///
  /// - Parameters:
  ///   - catalog: whether the result also depends on the catalog and on service-defaults.
  ///   - ingress: the ingress gateways in the result. Their wildcards depend on the protocols of all services.
  private func following<Value>(_ value: Value, catalog: Bool, _ ingress: [IngressGateway]) -> QueryResult<Value> {
    var watch = linkIndexNames(catalog: catalog).map { WatchPoint.index($0) }
    if catalog { watch.append(.mentions(of: "", as: .destination)) }
    if ingress.flatMap(\.listeners).contains(where: { $0.services.contains { $0.name == anyService } }) {
      watch += [.configEntries(.serviceDefaults), .configEntries(.proxyDefaults)]
    }
    return QueryResult(index: linkIndex(catalog: catalog), value: value, watch: watch)
  }

  private func linkIndex(catalog: Bool) -> UInt64 {
    linkIndexNames(catalog: catalog).reduce(catalog ? configEntryIndex : 0) { max($0, tables.index(of: $1)) }
  }

  private func linkIndexNames(catalog: Bool) -> [String] {
    [IndexName.gatewayServices] + (catalog ? [KindOf.typical, KindOf.connectEnabled].map(IndexName.kindNames) : [])
  }
}

extension StateTransaction {
  /// Records that the services behind gateways may have changed.
  mutating func gatewaysChanged() { bumpIndex(IndexName.gatewayServices) }

  /// Records such a change for an added, changed or removed instance, unless another one of its service needs a gateway.
  mutating func gatewaysChanged(_ entry: ServiceEntry) {
    guard entry.needsGateway,
      !tables.isEmpty(.terminatingGateway) || !tables.linkedEntries(TerminatingGateway.self).isEmpty
    else { return }
    let place = Key.of(entry.nodeName, entry.service.value.id)
    let all = tables.services.index(Schemas.ServiceIndex.name).values(prefix: entry.serviceKey.prefix)
    let hasOthers = all.contains { $0.needsGateway && Key.of($0.nodeName, $0.service.value.id) != place }
    if !hasOthers { gatewaysChanged() }
  }
}

extension ServiceEntry {
  /// Whether mesh services can reach this instance itself only through a terminating gateway: it is local and not
  /// connect-native.
  var needsGateway: Bool {
    service.value.kind == ServiceKind.typical && !service.value.connect.value.native && service.value.peerName.isEmpty
  }
}

extension Tables {
  /// Whether there is no config entry of a kind.
  func isEmpty(_ kind: ConfigEntryKind) -> Bool {
    configEntries.rows.identity(prefix: .of(kind.rawValue, closed: true)) == nil
  }
}
