import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Adds the listeners of an API gateway, with the routes that the servers have bound to them.
  mutating func addAPI(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let entry = inputs.entry(APIGateway.self, gateway.name)
    let bound = inputs.entry(BoundAPIGateway.self, gateway.name)
    var ports: [APIPort] = []
    for settings in entry?.listeners ?? [] {
      guard let binding = bound?.listeners.first(where: { $0.name == settings.name }) else { continue }
      // Listeners that share a port have the same protocol and host name.
      if let place = ports.firstIndex(where: { $0.number == settings.port }) {
        ports[place].listeners.append((settings, binding))
      } else {
        ports.append(APIPort(number: settings.port, protocol: settings.protocol, listeners: [(settings, binding)]))
      }
    }
    for port in ports {
      let presented = port.certificates.compactMap { ProxyCertificate($0, from: &inputs) }
      // Never fall back to plaintext because a certificate is missing.
      if port.requiresTLS, presented.isEmpty {
        closed.append("port \(port.number): none of its certificates exists")
        continue
      }
      let found =
        ServiceProtocol(rawValue: port.protocol) == .http
        ? httpChain(to: port, presented.first, of: gateway, from: &inputs)
        : tcpChain(to: port, of: gateway, from: &inputs)
      guard case (let name, var filterChain)? = found else { continue }
      if !presented.isEmpty { filterChain.tls = port.tls(presented) }
      listeners += gateway.listeners(name, port.number, [filterChain], readsServerName: !presented.isEmpty)
      certificates += presented.filter { !certificates.contains($0) }
    }
  }

  /// The filter chain of an HTTP port; nil if no route is bound to it.
  private mutating func httpChain(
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
    return ("http", gateway.httpChain("http", table, label: certificate?.name ?? table))
  }

  /// The routes of a rule, one per match. Adds the clusters that they lead to.
  private mutating func routes(
    _ rule: HTTPRouteRule, of gateway: Gateway, from inputs: inout some ProxyInputs
  ) -> [ProxyRoute] {
    var backends: [(service: HTTPService, route: ProxyRoute)] = []
    for service in rule.services {
      // The rule replaces the service's router, so only the router's default route applies.
      guard let route = add(service.name, of: gateway, from: &inputs)?.routes.last else { continue }
      backends.append((service, route))
    }
    if backends.isEmpty { return [] }
    let route = ProxyRoute(rule, backends)
    if rule.matches.isEmpty { return [route] }
    return rule.matches.map { match in
      var matching = route
      matching.match = ServiceRouteHTTPMatch(match)
      return matching
    }
  }

  /// The filter chain of a TCP port. It uses one route to one service; the servers report a conflict if there are more.
  private mutating func tcpChain(
    to port: APIPort, of gateway: Gateway, from inputs: inout some ProxyInputs
  ) -> (listener: String, ListenerChain)? {
    let reference = port.listeners.lazy.flatMap { $0.binding.routes }.first
    let route = reference.flatMap { inputs.entry(TCPRoute.self, $0.name) }
    guard let service = route?.services.first else { return nil }
    let parts = add(service.name, of: gateway, from: &inputs)
    return parts.flatMap { gateway.tcpChain($0) }.map { (service.name, $0) }
  }
}

/// A port and the listeners bound to it.
private struct APIPort {
  let number: Int
  let `protocol`: String
  var listeners: [(settings: APIGatewayListener, binding: BoundAPIGatewayListener)]

  var requiresTLS: Bool { listeners.contains { !$0.settings.tls.certificates.isEmpty } }

  /// Without duplicates.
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
      certificateFile = entry.certificate
      privateKeyFile = entry.privateKey
    } else {
      guard let entry = inputs.entry(InlineCertificate.self, name) else { return nil }
      certificate = entry.certificate
      privateKey = Secret(entry.privateKey)
    }
  }
}

extension APIGatewayListener {
  /// The route's host names that this listener accepts.
  fileprivate func hosts(of route: HTTPRoute) -> [String] {
    let general = hostname.isEmpty ? "*" : hostname.lowercased()
    if route.hostnames.isEmpty { return [general] }
    return route.hostnames.map { $0.lowercased() }
      .filter { general == "*" || $0 == general || (general.hasPrefix("*.") && $0.hasSuffix(general.dropFirst())) }
  }
}
