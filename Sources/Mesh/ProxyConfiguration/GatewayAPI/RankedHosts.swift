import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// A route with the rank of its match.
struct RankedRoute {
  var route: ProxyRoute
  var precedence: MatchPrecedence
}

/// Orders the routes of one port as the Gateway API specifies (`Gateway.listeners`, `HTTPRoute.hostnames` and `.matches`).
///
/// A request belongs to the most specific listener for its host, and to no other. Among that listener's routes, the more specific
/// host name wins, then the more specific match, and then the route that was added first.
struct RankedHosts {
  /// By the host name of the listener, and then by the host name of the route.
  private var routes: [String: [String: [RankedRoute]]] = [:]

  /// - Parameter listeners: the host names of the listeners.
  init(listeners: [String]) {
    for listener in listeners { routes[listener] = [:] }
  }

  mutating func add(_ added: [RankedRoute], of route: RouteDetails) {
    for listener in Set(route.listeners) {
      for host in Set(route.hostnames.isEmpty ? [listener] : route.hostnames) {
        routes[listener]?[host, default: []] += added
      }
    }
  }

  /// A proxy tries only the most specific virtual host, so each one repeats the routes of the wider patterns.
  var all: [(host: String, routes: [ProxyRoute])] {
    routes.flatMap { listener, byHost in
      // The sort is stable.
      let ordered = byHost.mapValues { $0.sorted { $0.precedence > $1.precedence }.map(\.route) }
      let hosts = Set(byHost.keys.compactMap { HostPattern.intersection($0, listener) } + [listener])
      return hosts.filter { owner(of: $0) == listener }.map { host in
        (host: host, routes: HostPattern.covering(host).flatMap { ordered[$0] ?? [] })
      }
    }.sorted { $0.host < $1.host }
  }

  private func owner(of host: String) -> String? { HostPattern.covering(host).first { routes[$0] != nil } }
}
