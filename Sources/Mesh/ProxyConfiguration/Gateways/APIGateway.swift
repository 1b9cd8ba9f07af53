import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Lets callers from outside reach the services of the mesh that routes lead to, as far as the servers bound them.
  mutating func addAPI(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let entry = inputs.entry(APIGateway.self, gateway.name)
    let bound = inputs.entry(BoundAPIGateway.self, gateway.name)
    var ports: [APIPort] = []
    for settings in entry?.listeners ?? [] {
      guard let binding = bound?.listeners.first(where: { $0.name == settings.name }) else { continue }
      // Listeners that share a port agree in everything that callers see before their first request.
      if let place = ports.firstIndex(where: { $0.number == settings.port }) {
        ports[place].listeners.append((settings, binding))
      } else {
        ports.append(APIPort(number: settings.port, protocol: settings.protocol, listeners: [(settings, binding)]))
      }
    }
    for port in ports {
      let shown = port.certificates.compactMap { ProxyCertificate($0, from: &inputs) }
      // What is meant to be secret is not said in the open because a certificate is missing.
      if port.isSecret, shown.isEmpty {
        closed.append("port \(port.number): none of its certificates is there")
        continue
      }
      let found =
        port.protocol == "http"
        ? requests(to: port, shown.first, of: gateway, from: &inputs) : bytes(to: port, of: gateway, from: &inputs)
      guard case (let name, var way)? = found else { continue }
      if !shown.isEmpty { way.tls = port.tls(shown) }
      listeners += gateway.listeners(name, port.number, [way], readsServerName: !shown.isEmpty)
      certificates += shown.filter { !certificates.contains($0) }
    }
  }

  /// What a port does with requests; nil where no route is bound to it.
  private mutating func requests(
    to port: APIPort, _ certificate: ProxyCertificate?, of gateway: Gateway, from inputs: inout some ProxyInputs
  ) -> (listener: String, ListenerChain)? {
    var hosts = RoutedHosts()
    for (settings, binding) in port.listeners {
      for reference in binding.routes {
        guard let route = inputs.entry(HTTPRoute.self, reference.name) else { continue }
        let routes = route.rules.flatMap { self.routes($0, of: gateway, from: &inputs) }
        for host in settings.hosts(of: route) { hosts.add(routes, to: host, name: "\(gateway.name)-\(settings.name)") }
      }
    }
    if hosts.all.isEmpty { return nil }
    let table = "\(port.number)"
    routeTables.append(gateway.routeTable(table, hosts.all.map { $0.virtualHost(port: port.number) }))
    return ("http", gateway.requestChain("http", table, label: certificate?.name ?? table))
  }

  /// The routes of a rule, one for each match, and the clusters that they lead to.
  private mutating func routes(
    _ rule: HTTPRouteRule, of gateway: Gateway, from inputs: inout some ProxyInputs
  ) -> [ProxyRoute] {
    var ways: [(service: HTTPService, way: ProxyRoute)] = []
    for service in rule.services {
      // The rule takes the place of a router of the service: what that does with all other requests happens to these.
      if let way = add(service.name, of: gateway, from: &inputs)?.routes.last { ways.append((service, way)) }
    }
    if ways.isEmpty { return [] }
    let route = ProxyRoute(rule, ways)
    if rule.matches.isEmpty { return [route] }
    return rule.matches.map { match in
      var matching = route
      matching.match = ServiceRouteHTTPMatch(match)
      return matching
    }
  }

  /// Where a port takes bytes. There can be one route, to one service: servers report it where there are more.
  private mutating func bytes(
    to port: APIPort, of gateway: Gateway, from inputs: inout some ProxyInputs
  ) -> (listener: String, ListenerChain)? {
    let reference = port.listeners.lazy.flatMap { $0.binding.routes }.first
    let route = reference.flatMap { inputs.entry(TCPRoute.self, $0.name) }
    guard let service = route?.services.first else { return nil }
    let parts = add(service.name, of: gateway, from: &inputs)
    return parts.flatMap { gateway.byteChain($0) }.map { (service.name, $0) }
  }
}

/// One port, and what is bound to it.
private struct APIPort {
  let number: Int
  let `protocol`: String
  var listeners: [(settings: APIGatewayListener, binding: BoundAPIGatewayListener)]

  var isSecret: Bool { listeners.contains { !$0.settings.tls.certificates.isEmpty } }

  /// Each once.
  var certificates: [ResourceReference] {
    listeners.flatMap(\.binding.certificates).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }

  func tls(_ certificates: [ProxyCertificate]) -> ListenerTLS {
    var tls = ListenerTLS()
    if let settings = listeners.first?.settings.tls {
      tls.versions.tlsMinVersion = settings.minVersion
      tls.versions.tlsMaxVersion = settings.maxVersion
      tls.versions.cipherSuites = settings.cipherSuites
    }
    tls.certificates = certificates.map(\.name)
    return tls
  }
}

extension ProxyCertificate {
  fileprivate init?(_ reference: ResourceReference, from inputs: inout some ProxyInputs) {
    self.init()
    name = reference.name
    if reference.kind == ConfigEntryKind.fileSystemCertificate.rawValue {
      guard let entry = inputs.entry(FileSystemCertificate.self, name) else { return nil }
      (certificateFile, privateKeyFile) = (entry.certificate, entry.privateKey)
    } else {
      guard let entry = inputs.entry(InlineCertificate.self, name) else { return nil }
      (certificate, privateKey) = (entry.certificate, Secret(entry.privateKey))
    }
  }
}

extension APIGatewayListener {
  /// The hosts for which a route counts here: its own, as far as the listener takes them.
  fileprivate func hosts(of route: HTTPRoute) -> [String] {
    let general = hostname.isEmpty ? "*" : hostname.lowercased()
    if route.hostnames.isEmpty { return [general] }
    return route.hostnames.map { $0.lowercased() }
      .filter { general == "*" || $0 == general || (general.hasPrefix("*.") && $0.hasSuffix(general.dropFirst())) }
  }
}
