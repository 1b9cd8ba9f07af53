import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxyInputs {
  mutating func listeners(of gateway: APIGateway) -> [AttachedListener] {
    let bound = entry(BoundAPIGateway.self, gateway.service)
    return AttachedListener.all(of: gateway, bound) { kind, names in
      parts(names.map { BoundRoute(kind: kind, name: $0) }, in: NoContext()).compactMap { $0 }
    }
  }
}

private struct NoContext: Equatable {}

/// The config entry of a route.
private struct BoundRoute: PartRecipe {
  let kind: ConfigEntryKind
  let name: ServiceName

  func make(in _: NoContext, from inputs: inout some ProxyInputs) -> ConfigEntry? {
    inputs.answer(ConfigEntryGet(kind, name.name), of: name.scope) ?? nil
  }
}

/// An HTTP route at one listener.
private struct ListenerRoute: PartRecipe {
  let name: String
  let scope: Scope
  let rules: [HTTPRouteRule]
  let listener: Boxed<APIGatewayListener>

  func hash(into hasher: inout Hasher) { hasher.combine(name) }

  func make(in context: APIContext, from inputs: inout some ProxyInputs) -> (
    snapshot: SnapshotPart, routes: [ProxyRoute]
  ) {
    var draft = ProxySnapshot(draftFor: context.gateway.registration, in: context.gateway.scope)
    let routes = rules.flatMap { draft.routes($0, in: scope, on: listener.value, context, from: &inputs) }
    return (SnapshotPart(draft), routes)
  }
}

/// What all ports of an API gateway share.
struct APIContext: Equatable {
  let gateway: Gateway
  let limits: RouteLimits
  let headers: ProxyHeaders
  /// See `GatewayDetails.backendNode`.
  let backendNode: String
}

extension ProxySnapshot {
  /// Adds the listeners of an API gateway, with the routes that the servers have bound to them.
  mutating func addAPI(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    guard let entry = inputs.entry(APIGateway.self, gateway.registration.identity) else { return }
    let details = GatewayDetails(of: entry)
    guard details != nil || !entry.hasGatewayAPIDetails else {
      closed.append("all listeners: the Meta of the api-gateway entry was edited, or comes from a newer controller")
      return
    }
    let attached = inputs.listeners(of: entry)
    let context = APIContext(
      gateway: gateway, limits: RouteLimits(attached, defaults: entry.defaults), headers: ProxyHeaders(gateway),
      backendNode: details?.backendNode ?? "")
    problems += context.headers.problems
    for port in APIPort.all(attached, defaults: entry.tls) {
      let presented = port.certificates.compactMap { ProxyCertificate($0, of: entry, from: &inputs) }
      // Never fall back to plaintext because a certificate is missing.
      if port.namesCertificates, presented.isEmpty {
        // A closed part would make the pods of a Kubernetes Gateway unready, with all their other ports.
        let reason = "port \(port.number): none of its certificates exists"
        if details == nil { closed.append(reason) } else { problems.append(reason) }
        continue
      }
      let added =
        if !ServiceProtocol.hasRequests(port.protocol) {
          tcpListeners(at: port, presented, context, from: &inputs)
        } else if let details {
          gatewayAPIListeners(at: port, of: details, presented, context, from: &inputs)
        } else {
          httpListeners(at: port, presented, context, from: &inputs)
        }
      if added.isEmpty { continue }
      listeners += added
      certificates += presented.filter { !certificates.contains($0) }
    }
    addTokenProviders(from: &inputs)
  }

  /// Adds the JWT providers of the routes. Services trust the header in which a provider passes on a token's claims, so the
  /// routes that do not verify its tokens remove that header.
  private mutating func addTokenProviders(from inputs: inout some ProxyInputs) {
    let own = scope
    let names = Set(routeTables.flatMap(\.tokenProviderNames)).sorted(by: bytewiseLess)
    tokenProviders = names.compactMap { inputs.entry(JWTProvider.self, ServiceName($0, in: own)) }
    let forwarding = tokenProviders.filter { $0.forwarding?.headerName.isEmpty == false }
    if forwarding.isEmpty { return }
    func protect(_ route: ProxyRoute) -> ProxyRoute {
      let headers = forwarding.compactMap { $0.forwarding?.headerName.lowercased() }
      let verified = forwarding.filter { route.tokenProviderNames.contains($0.name) }
      let kept = verified.compactMap { $0.forwarding?.headerName.lowercased() }
      var changes = route.handling.requestHeaders ?? HTTPHeaderModifiers()
      changes.remove += Set(headers).subtracting(kept).sorted()
      var route = route
      route.handling.requestHeaders = changes
      return route
    }
    for table in routeTables.indices {
      for host in routeTables[table].hosts.indices {
        routeTables[table].hosts[host].routes = routeTables[table].hosts[host].routes.map(protect)
      }
    }
  }

  /// The listeners of an HTTP port; empty if no route is bound to it. Hosts with their own certificate are selected by SNI.
  private mutating func httpListeners(
    at port: APIPort, _ presented: [ProxyCertificate], _ context: APIContext, from inputs: inout some ProxyInputs
  ) -> [ProxyListener] {
    let gateway = context.gateway
    var hosts = RoutedHosts()
    var secrets = HostSecrets()
    for listener in port.listeners {
      let served = listener.httpRoutes.compactMap { route in
        let source = route.rules.flatMap(\.services).compactMap { port.secret(of: $0.tls) }.first
        return canServe(route.name, with: source) ? (route: route, source: source) : nil
      }
      let settings = Boxed(listener.settings)
      let recipes = served.map {
        ListenerRoute(name: $0.route.name, scope: $0.route.scope, rules: $0.route.rules, listener: settings)
      }
      let name = "\(gateway.name)-\(listener.settings.name)"
      for ((route, source), part) in zip(served, inputs.partsToAdd(recipes, in: context)) {
        add(part.snapshot)
        for host in listener.hosts(of: route) {
          hosts.add(part.routes, to: host, name: name)
          guard let source, !secrets.assign(source, to: host) else { continue }
          problems.append("route \(route.name): its TLS.SDS is ignored, because an earlier route sets one for \(host)")
        }
      }
    }

    func chain(_ table: String, _ tls: ListenerTLS?) -> ListenerChain {
      var chain = gateway.httpChain(port.protocol, table, label: presented.first?.name ?? table)
      chain.tls = tls
      chain.http?.maxRequestHeadersKB = port.maxRequestHeadersKB
      context.headers.apply(to: &chain)
      return chain
    }
    func table(_ name: String, _ hosts: [RoutedHosts.Host]) -> RouteTable {
      gateway.routeTable(name, hosts.map { context.headers.applied(to: $0.virtualHost(port: port.number)) })
    }

    if hosts.all.isEmpty { return [] }
    let name = "\(port.number)"
    routeTables.append(table(name, hosts.all))
    var chains = secrets.named.map { host, source in
      var named = chain(name, port.tls(source))
      named.match.serverNames = [host]
      return named
    }
    let general = secrets.general.map(port.tls) ?? port.tls(presented)
    if general != nil || chains.isEmpty {
      chains.append(chain(name, general))
    } else if case let open = hosts.all.filter({ !secrets.covers($0.host) }), !open.isEmpty {
      // A host with a certificate must not be reachable without TLS.
      routeTables.append(table("\(name)_plaintext", open))
      chains.append(chain("\(name)_plaintext", nil))
    }
    let readsServerName = !presented.isEmpty || !secrets.named.isEmpty
    return gateway.listeners(port.protocol, port.number, chains, readsServerName: readsServerName)
  }

  /// The routes of a rule, one per match. Adds the clusters that they lead to.
  fileprivate mutating func routes(
    _ rule: HTTPRouteRule, in scope: Scope, on listener: APIGatewayListener, _ context: APIContext,
    from inputs: inout some ProxyInputs
  ) -> [ProxyRoute] {
    var backends: [(service: HTTPService, route: ProxyRoute)] = []
    for service in rule.weightedServices {
      // A service without weight keeps its cluster, so that it is ready when it gets one.
      let name = service.target(from: scope)
      let parts = add(name, context.limits.config(of: name), of: context.gateway, from: &inputs)
      // The rule replaces the service's router, so only the router's default route applies.
      guard let route = parts?.routes.last, service.weight > 0 else { continue }
      backends.append((service, route))
    }
    if backends.isEmpty { return [] }
    var route = ProxyRoute(rule, backends)
    route.tokens = listener.tokens(for: rule)
    if rule.matches.isEmpty { return [route] }
    return rule.matches.map { match in
      var matching = route
      matching.match = ServiceRouteHTTPMatch(match)
      return matching
    }
  }

  /// The listeners of a TCP port. They use one route to one service; the servers report a conflict if there are more.
  private mutating func tcpListeners(
    at port: APIPort, _ presented: [ProxyCertificate], _ context: APIContext, from inputs: inout some ProxyInputs
  ) -> [ProxyListener] {
    guard let route = port.listeners.flatMap(\.tcpRoutes).first, let service = route.services.first else { return [] }
    let source = port.secret(of: service.tls)
    let name = service.target(from: route.scope)
    guard canServe(route.name, with: source), var chain = tcpChain(to: name, route.backend, context, from: &inputs)
    else { return [] }
    chain.tls = source.map(port.tls) ?? port.tls(presented)
    return context.gateway.listeners(name.label, port.number, [chain], readsServerName: !presented.isEmpty)
  }

  private mutating func tcpChain(
    to service: ServiceName, _ backend: RouteDetails.Backend, _ context: APIContext,
    from inputs: inout some ProxyInputs
  ) -> ListenerChain? {
    guard backend.kind == .mesh else {
      var chain = ListenerChain()
      chain.label = "upstream.\(service.label)"
      chain.cluster = route(to: service, backend, context, from: &inputs).clusters.first?.name
      return chain
    }
    let config = context.limits.config(of: service)
    let parts = add(service, config, as: backend, of: context.gateway, from: &inputs)
    return parts.flatMap(context.gateway.tcpChain)
  }

  /// Whether a route's own certificate, if it has one, can be fetched. If not, the route is recorded as closed.
  private mutating func canServe(_ route: String, with source: GatewayTLSSDSConfig?) -> Bool {
    guard source?.clusterName == "" else { return true }
    let reason = "route \(route): TLS.SDS has no ClusterName; set it in the route, the listener or the gateway"
    if !closed.contains(reason) { closed.append(reason) }
    return false
  }
}

extension ProxyCertificate {
  fileprivate init?(_ reference: ResourceReference, of gateway: APIGateway, from inputs: inout some ProxyInputs) {
    self.init()
    let target = reference.target(from: gateway.scope)
    name = target.label
    if reference.kind == ConfigEntryKind.fileSystemCertificate.rawValue {
      guard let entry = inputs.entry(FileSystemCertificate.self, target) else { return nil }
      certificateFile = entry.certificate
      privateKeyFile = entry.privateKey
    } else {
      guard let entry = inputs.entry(InlineCertificate.self, target) else { return nil }
      certificate = entry.certificate
      privateKey = Secret(entry.privateKey)
    }
  }
}
