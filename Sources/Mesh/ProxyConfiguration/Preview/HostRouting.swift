import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// What a client addresses at a proxy: a listener, a filter chain and a host.
struct RoutingKey: Hashable {
  /// Such as `port 8080`.
  let listener: String
  /// An SNI, or an original destination.
  var selector = ""
  /// The original destination's port; 0 for any.
  var port = 0
  var host = HostPattern.any

  var atAnyPort: RoutingKey { RoutingKey(listener: listener, selector: selector, host: host) }
}

/// What a proxy does with the traffic of one `RoutingKey`.
struct HostRouting {
  /// The part of a route's traffic that goes to one cluster.
  struct Share: Equatable {
    var percent: Double
    let target: Destination
    /// The target if it can serve, or else the first of its failover targets that can.
    let serving: Destination?

    var roundedPercent: Double { (percent * 100).rounded() / 100 }
    var label: String { roundedPercent == percent.rounded() ? "\(Int(roundedPercent))%" : "\(roundedPercent)%" }
  }

  /// A TCP filter chain counts as one route for everything.
  struct Route {
    /// The position among the host's routes, from 1.
    let number: Int
    let settings: ProxyRoute
    let shares: [Share]
    /// The path prefix, if the route has no other condition.
    let onlyPrefix: String?

    var works: Bool { shares.contains { $0.serving != nil } }
    var ends: [Destination] { shares.map { $0.serving ?? $0.target } }
    var path: String { settings.match.map { $0.pathExact + $0.pathPrefix } ?? "" }
    /// The words after "the traffic to api" that select this route; none for a route that takes everything.
    var qualifier: String {
      if settings.match == nil || onlyPrefix == "/" { return "" }
      return path.isEmpty ? " that matches route \(number)" : " for \(path)"
    }
    var failingPercent: Double { shares.reduce(0) { $1.serving == nil ? $0 + $1.percent : $0 } }
  }

  let listenerName: String
  let address: String
  let chain: ListenerChain
  /// The service that callers ask for, if one discovery chain handles all of the traffic.
  let upstream: ServiceName?
  var routes: [Route] = []

  /// The first route that takes all requests of another one.
  func route(for other: Route) -> Route? {
    let path = other.path
    return routes.first { route in
      route.onlyPrefix.map { $0 == "/" || path.hasPrefix($0) } ?? (route.settings.match == other.settings.match)
    }
  }
}

extension [RoutingKey: HostRouting] {
  /// The routing itself, or the one for any port or for a wildcard host that takes its traffic.
  func taking(_ key: RoutingKey) -> HostRouting? {
    if let routing = self[key] { return routing }
    for port in [key.port, 0] {
      for host in [key.host] + HostPattern.covering(key.host) {
        let wider = RoutingKey(listener: key.listener, selector: key.selector, port: port, host: host)
        if let routing = self[wider] { return routing }
      }
    }
    return nil
  }
}

extension MeshVersion {
  func routings(of snapshot: ProxySnapshot) -> [RoutingKey: HostRouting] {
    let clusters = Dictionary(snapshot.clusters.indices.map { (snapshot.clusters[$0].name, $0) }) { first, _ in first }
    let tables = Dictionary(snapshot.routeTables.map { ($0.name, $0) }) { first, _ in first }
    func shares(of route: ProxyRoute) -> [HostRouting.Share] {
      var shares: [HostRouting.Share] = []
      for part in route.clusters where route.clusters.count == 1 || part.weight > 0 {
        guard let cluster = clusters[part.name].map({ snapshot.clusters[$0] }) else { continue }
        let members = cluster.clusters.compactMap { clusters[$0].map { snapshot.clusters[$0] } }
        let all = (members.isEmpty ? [cluster] : members).map { destination(of: $0, in: snapshot) }
        let percent = route.clusters.count == 1 ? 100 : Double(part.weight) / 100
        if let same = shares.firstIndex(where: { $0.target == all[0] }) {
          shares[same].percent += percent
        } else {
          let serving = all.first { $0.health != .unhealthy || route.redirect != nil }
          shares.append(HostRouting.Share(percent: percent, target: all[0], serving: serving))
        }
      }
      return shares
    }

    var routings: [RoutingKey: HostRouting] = [:]
    let selectsByHost = [ServiceKind.ingressGateway, ServiceKind.apiGateway].contains(snapshot.kind)
    // Nobody calls the caller `*`.
    for listener in snapshot.listeners where snapshot.service != anyService || listener.direction == .outbound {
      let place = listener.socketPath.isEmpty ? "port \(listener.port)" : "the socket \(listener.socketPath)"
      var labels: Set<String> = []
      for chain in listener.allChains {
        // The further chains of a linked service are those of its subsets, which their callers follow.
        if snapshot.kind == ServiceKind.terminatingGateway, !labels.insert(chain.label).inserted { continue }
        let match = chain.match
        let selectors = selectsByHost ? [] : match.serverNames + match.destinations
        let table =
          chain.http.map { $0.routes ?? tables[$0.routeTable] } ?? chain.cluster.map { RouteTable("", to: $0) }
        for host in table?.hosts ?? [] {
          let upstream = listener.direction == .outbound ? upstreams[chain.label] ?? upstreams[host.name] : nil
          var routing = HostRouting(
            listenerName: listener.name, address: listener.address, chain: chain, upstream: upstream)
          for (position, settings) in host.routes.enumerated() {
            var rest = settings.match ?? ServiceRouteHTTPMatch()
            rest.pathPrefix = ""
            let route = HostRouting.Route(
              number: position + 1, settings: settings, shares: shares(of: settings),
              onlyPrefix: rest == ServiceRouteHTTPMatch() ? settings.match?.pathPrefix ?? "" : nil)
            if routing.route(for: route) == nil { routing.routes.append(route) }
          }
          for domain in host.domains
          where !domain.contains(":") || !host.domains.contains(where: { domain.hasPrefix("\($0):") }) {
            if selectsByHost, !match.serverNames.isEmpty, !match.serverNames.contains(domain) { continue }
            for selector in selectors.isEmpty ? [""] : selectors {
              let key = RoutingKey(listener: place, selector: selector, port: match.destinationPort, host: domain)
              if routings[key] == nil { routings[key] = routing }
            }
          }
        }
      }
    }
    return routings
  }
}
