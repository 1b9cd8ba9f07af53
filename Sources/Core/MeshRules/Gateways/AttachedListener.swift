package import Model

/// A listener of an API gateway, with what the servers have bound to it.
package struct AttachedListener {
  package let settings: APIGatewayListener
  /// Those of its certificates that exist.
  package let certificates: [ResourceReference]
  /// In order of attachment.
  package private(set) var httpRoutes: [HTTPRoute] = []
  package private(set) var tcpRoutes: [TCPRoute] = []

  /// The listeners of a gateway, except those that the servers have not bound yet.
  ///
  /// - Parameter find: returns the existing routes of a kind, in the order of the names.
  package static func all(
    of gateway: APIGateway, _ bound: BoundAPIGateway?, find: (ConfigEntryKind, [ServiceName]) -> [ConfigEntry]
  ) -> [AttachedListener] {
    gateway.listeners.compactMap { settings in
      guard let binding = bound?.listeners.first(where: { $0.name == settings.name }) else { return nil }
      var listener = AttachedListener(settings: settings, certificates: binding.certificates)
      let names = binding.routes.map { $0.target(from: gateway.scope) }
      if ServiceProtocol.hasRequests(settings.protocol) {
        listener.httpRoutes = find(.httpRoute, names).compactMap { $0.as(HTTPRoute.self) }
      } else {
        listener.tcpRoutes = find(.tcpRoute, names).compactMap { $0.as(TCPRoute.self) }
      }
      return listener
    }
  }

  /// The services of all its routes, with the limits that each route sets for them.
  package var services: [(name: ServiceName, limits: UpstreamLimits?)] {
    httpRoutes.flatMap { route in route.rules.flatMap(\.services).map { ($0.target(from: route.scope), $0.limits) } }
      + tcpRoutes.flatMap { route in route.services.map { ($0.target(from: route.scope), $0.limits) } }
  }

  /// The route's host names that this listener accepts.
  package func hosts(of route: HTTPRoute) -> [String] { settings.hosts(among: route.hostnames) }
}

extension APIGatewayListener {
  /// Those of a route's host names that the listener accepts; its own if the route names none.
  func hosts(among hostnames: [String]) -> [String] {
    let general = hostname.isEmpty ? "*" : hostname.lowercased()
    if hostnames.isEmpty { return [general] }
    return hostnames.map { $0.lowercased() }
      .filter { general == "*" || $0 == general || (general.hasPrefix("*.") && $0.hasSuffix(general.dropFirst())) }
  }
}

extension ConfigEntrySource {
  /// The listeners of an API gateway; empty if there is no such gateway.
  package func attachedListeners(of name: String) -> [AttachedListener] {
    guard let gateway = entry(APIGateway.self, name) else { return [] }
    return AttachedListener.all(of: gateway, entry(BoundAPIGateway.self, name)) { kind, names in
      names.compactMap { name in
        kind == .httpRoute
          ? entry(HTTPRoute.self, name).map { ConfigEntry($0) } : entry(TCPRoute.self, name).map { ConfigEntry($0) }
      }
    }
  }
}
