import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// The listeners of an HTTP port of a Kubernetes Gateway. Without routes, the port answers with 404.
  mutating func gatewayAPIListeners(
    at port: APIPort, of details: GatewayDetails, _ presented: [ProxyCertificate], _ context: APIContext,
    from inputs: inout some ProxyInputs
  ) -> [ProxyListener] {
    let gateway = context.gateway
    let listeners = details.listeners.filter { $0.port == port.number }
    let recipes = inputs.routes(at: port, of: gateway, hostnames: listeners.map(\.hostname))
    var hosts = RankedHosts(listeners: listeners.map(\.hostname))
    let parts = inputs.partsToAdd(recipes, in: context)
    for part in parts.sorted(by: { bytewiseLess($0.details.seniority, $1.details.seniority) }) {
      add(part.snapshot)
      hosts.add(part.routes, of: part.details)
    }
    let virtualHosts = hosts.all.map { host, routes in
      context.headers.applied(
        to: VirtualHost("\(gateway.name)-\(port.number)-\(host)", [host], port: port.number, routes))
    }
    var table = gateway.routeTable("\(port.number)", virtualHosts)
    table.ignoresPorts = true
    routeTables.append(table)

    var chain = gateway.httpChain(port.protocol, table.name, label: table.name)
    context.headers.apply(to: &chain)
    guard port.namesCertificates else { return gateway.listeners(port.protocol, port.number, [chain]) }
    // The SNI chooses only the certificate. The `Host` header chooses the listener whose routes apply.
    func secured(by certificates: [ProxyCertificate], for hostname: String) -> ListenerChain? {
      if certificates.isEmpty { return nil }
      var secured = chain
      secured.tls = port.tls(certificates)
      secured.tls?.filesMayBeLate = true
      secured.match.serverNames = hostname == HostPattern.any ? [] : [hostname]
      return secured
    }
    var chains = listeners.compactMap { listener in
      secured(by: presented.filter { listener.certificates.contains($0.name) }, for: listener.hostname)
    }
    // Many load balancers send no SNI.
    if !chains.contains(where: \.match.serverNames.isEmpty), let rest = secured(by: presented, for: HostPattern.any) {
      chains.append(rest)
    }
    return gateway.listeners(port.protocol, port.number, chains, readsServerName: true)
  }
}

extension ProxyInputs {
  /// The controller has already decided which routes attach. A leader that runs Consul would unbind a whole route
  /// because of one backend, and pass its requests on to wider routes. So only hand-written routes depend on the
  /// servers' binding.
  fileprivate mutating func routes(at port: APIPort, of gateway: Gateway, hostnames: [String]) -> [GatewayAPIRoute] {
    let all = answer(ConfigEntryList(.httpRoute), of: gateway.registration.identity.scope)?.entries ?? []
    let generated = all.compactMap { $0.as(HTTPRoute.self) }.filter(\.hasGatewayAPIDetails)
    return port.listeners.flatMap { listener in
      let attached = generated.filter { route in
        route.parents.contains { $0.name == gateway.name && $0.sectionName == listener.settings.name }
      }
      let settings = Boxed(listener.settings)
      return (attached + listener.httpRoutes.filter { !$0.hasGatewayAPIDetails }).map {
        GatewayAPIRoute(entry: $0, listener: settings, listenerHostnames: hostnames)
      }
    }
  }
}
