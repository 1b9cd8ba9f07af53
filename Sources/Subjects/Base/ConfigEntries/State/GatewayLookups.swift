package import Model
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
      a.service.name == b.service.name ? a.port < b.port : bytewiseLess(a.service.name, b.service.name)
    }
  }

  private func links(of gateway: IngressGateway) -> [GatewayService] {
    gateway.listeners.flatMap { listener in
      let candidates = { names(ofKind: KindOf.connectEnabled).filter { speaks($0, listener.protocol) } }
      return expand(gateway.common, listener.services, candidates, \.name) { link, service in
        link.port = listener.port
        link.protocol = listener.protocol
        link.hosts = service.hosts
      }
    }
  }

  private func links(of gateway: TerminatingGateway) -> [GatewayService] {
    let candidates = { (names(ofKind: KindOf.typical) + destinations).filter(isOutsideMesh) }
    return expand(gateway.common, gateway.services, candidates, \.name) { link, service in
      link.caFile = service.caFile
      link.certFile = service.certFile
      link.keyFile = service.keyFile
      link.sni = service.sni
      link.autoHostRewrite = !service.disableAutoHostRewrite
    }
  }

  /// One link for each named service and, for the wildcard, for each other candidate.
  private func expand<Service>(
    _ gateway: ConfigEntryFields, _ services: [Service], _ candidates: () -> [String], _ name: (Service) -> String,
    _ fill: (inout GatewayService, Service) -> Void
  ) -> [GatewayService] {
    var taken = Set(services.map { name($0).folded })
    return services.flatMap { service in
      let isWildcard = name(service) == anyService
      let names = isWildcard ? candidates().filter { taken.insert($0.folded).inserted } : [name(service)]
      return names.map { name in
        var link = GatewayService()
        link.gateway = ServiceName(gateway.name)
        link.service = ServiceName(name)
        link.gatewayKind = gateway.kind
        link.isFromWildcard = isWildcard
        link.serviceKind = kind(ofService: name)
        link.createIndex = gateway.modifyIndex
        link.modifyIndex = gateway.modifyIndex
        fill(&link, service)
        return link
      }
    }
  }

  /// The names of the gateways of a kind that expose a service.
  package func gateways(_ kind: ConfigEntryKind, leadingTo service: String) -> [String] {
    switch kind {
    case .ingressGateway:
      let isInMesh = kindNames[.of(KindOf.connectEnabled, service)] != nil
      return entries(IngressGateway.self).filter { gateway in
        gateway.listeners.contains { listener in
          listener.services.contains {
            $0.name == anyService ? isInMesh && speaks(service, listener.protocol) : $0.name.isSameName(as: service)
          }
        }
      }.map(\.common.name)
    case .terminatingGateway:
      let names =
        (service == anyService ? [] : [service])
        + (hasTerminatingWildcard && isOutsideMesh(service) ? [anyService] : [])
      return entries(TerminatingGateway.self, mentioning: names, as: .service(kind)).map(\.common.name)
    case .apiGateway:
      // A bound gateway also lists the former services of its routes.
      let candidates = entries(BoundAPIGateway.self).filter { gateway in
        gateway.services.routes.contains { $0.service.isSameName(as: service) }
      }
      return candidates.map(\.common.name).filter { name in
        attachedListeners(of: name).flatMap(\.services).contains { $0.name.isSameName(as: service) }
      }
    default: return []
    }
  }

  /// What the result of `gateways` depends on, except for the entries of API gateways and their routes.
  package func watch(_ kind: ConfigEntryKind, leadingTo service: ServiceKey) -> [WatchPoint] {
    let defaults = WatchPoint.configEntry(.serviceDefaults, service.name)
    switch kind {
    case .ingressGateway: return [.configEntries(kind), .configEntries(.proxyDefaults), defaults, .connect(service)]
    case .terminatingGateway:
      return [service.name, anyService].map { .mentions(of: $0, as: .service(kind)) }
        + (hasTerminatingWildcard ? [defaults, .instances(service)] : [])
    default: return []
    }
  }

  // MARK: Wildcard candidates

  private var hasTerminatingWildcard: Bool { isMentioned(anyService, as: .service(.terminatingGateway)) }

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
    let exists = [ConfigEntryKind.ingressGateway, .terminatingGateway]
      .contains { tables.configEntry($0, gateway) != nil }
    return following(services, catalog: exists, [tables.entry(IngressGateway.self, gateway)].compactMap(\.self))
  }

  /// The DNS names by which clients outside the mesh reach an ingress or API gateway; empty for other services.
  ///
  /// - Parameter domain: the cluster's DNS domain, without a trailing dot.
  package func dnsNames(ofGateway name: String, datacenter: String, domain: String) -> [String] {
    if let gateway = entry(IngressGateway.self, name) {
      let links = tables.services(behindGateway: name)
      return IngressGateway.dnsNames(of: gateway.listeners, links: links, datacenter: datacenter, domain: domain)
    }
    let gateway = entry(APIGateway.self, name)
    return gateway?.dnsNames(of: attachedListeners(of: name), datacenter: datacenter, domain: domain) ?? []
  }

  /// The links of all gateways.
  package func gatewayServices() -> QueryResult<[GatewayService]> {
    let ingress = tables.entries(IngressGateway.self)
    let others = tables.entries(TerminatingGateway.self).map(\.common.name)
    let all = Set(ingress.map(\.common.name) + others).sorted(by: bytewiseLess)
    return following(all.flatMap { tables.services(behindGateway: $0) }, catalog: !all.isEmpty, ingress)
  }

  /// The services that have proxies, native instances or a terminating gateway. External destinations are not among them.
  func callableServices() -> QueryResult<[String]> {
    let linked = entries(TerminatingGateway.self).flatMap { tables.services(behindGateway: $0.name) }
    let inMesh = serviceNames(kind: KindOf.connectEnabled).value
    return callable(inMesh, linked.map(\.service.name), watch: [.index(IndexName.gatewayServices)])
  }

  /// The same among a few names, at a cost that does not depend on the others.
  func callableServices(among wanted: [String]) -> QueryResult<[String]> {
    let names = wanted.filter { $0 != anyService }
    let inMesh = names.compactMap { tables.kindNames[.of(KindOf.connectEnabled, $0)]?.name }
    let others = names.filter { tables.kindNames[.of(KindOf.connectEnabled, $0)] == nil }
    return callable(
      inMesh, others.filter { !tables.gateways(.terminatingGateway, leadingTo: $0).isEmpty },
      watch: others.flatMap { tables.watch(.terminatingGateway, leadingTo: ServiceKey($0)) })
  }

  private func callable(_ inMesh: [String], _ linked: [String], watch: [WatchPoint]) -> QueryResult<[String]> {
    var known = linked.isEmpty ? [] : Set(inMesh.map(\.folded))
    let outside = linked.filter {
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
    result.watch += [ConfigEntryKind.apiGateway, .boundAPIGateway, .httpRoute, .tcpRoute].map { .configEntries($0) }
    return result.map { complete($0, checks: true) }
  }

  /// The instances of the gateways of a kind that expose a service. Imported services have none.
  func gatewayInstances(
    _ kind: ConfigEntryKind, leadingTo service: ServiceKey, checks: Bool
  ) -> QueryResult<[ServiceEntry]> {
    guard service.peer.isEmpty else { return QueryResult(index: 0, value: [], watch: [.connect(service)]) }
    let names = tables.gateways(kind, leadingTo: service.name).map { ServiceKey($0) }
    var result = QueryResult<[ServiceEntry]>(
      index: linkIndex(catalog: !tables.isEmpty(kind)), value: [], watch: tables.watch(kind, leadingTo: service))
    for name in names {
      let found = instances(of: name, Schemas.ServiceIndex.name).filter { $0.service.value.kind == kind.rawValue }
      result.value += found
      result.index = max(result.index, serviceIndex(name, exists: !found.isEmpty, checks: checks))
      result.watch.append(checks ? .index(IndexName.service(name)) : .instances(name))
    }
    return result
  }

  /// A result that depends on the gateways' config entries.
  ///
  /// - Parameters:
  ///   - catalog: whether it also depends on the catalog and on service-defaults.
  ///   - ingress: the ingress gateways in it. Their wildcards depend on the protocols of all services.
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
    guard entry.needsGateway, !tables.isEmpty(.terminatingGateway) else { return }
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
