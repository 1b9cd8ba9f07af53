import Basics
import Model
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulZlib

/// The routes of all entries bound to a port, grouped by host.
struct RoutedHosts {
  struct Host {
    let name: String
    let host: String
    var routes: [ProxyRoute]

    func virtualHost(port: Int) -> VirtualHost {
      // The sort is stable, so equally specific routes keep their order.
      let ordered = routes.count == 1 ? routes : routes.sorted { $0.match.precedence > $1.match.precedence }
      return VirtualHost("\(name)-\(String(crc32_z(0, host, host.utf8.count), radix: 16))", [host], port: port, ordered)
    }
  }

  private(set) var all: [Host] = []
  /// Positions in `all`, by host.
  private var places: [String: Int] = [:]

  /// - Parameter name: the gateway and listener. The first one to add a host names it.
  mutating func add(_ routes: [ProxyRoute], to host: String, name: String) {
    if let place = places[host] {
      all[place].routes += routes
    } else {
      places[host] = all.count
      all.append(Host(name: name, host: host, routes: routes))
    }
  }
}

typealias MatchPrecedence = (path: Int, length: Int, method: Int, headers: Int, parameters: Int)

extension ServiceRouteHTTPMatch? {
  /// The more specific match wins, regardless of entry names (Kubernetes Gateway API, "HTTPRouteRule").
  var precedence: MatchPrecedence {
    // The same as the path `/`.
    guard let self else { return (0, 1, 0, 0, 0) }
    let path = [self.pathPrefix, self.pathRegex, self.pathExact]
    return (
      path.lastIndex { !$0.isEmpty } ?? 0, path.map(\.utf8.count).max() ?? 0, self.methods.isEmpty ? 0 : 1,
      self.header.count, self.queryParam.count
    )
  }
}

extension ServiceRouteHTTPMatch {
  init(_ match: HTTPMatch) {
    self.init()
    switch match.path.match {
    case "exact": pathExact = match.path.value
    case "regex": pathRegex = match.path.value
    default: pathPrefix = match.path.value
    }
    methods = match.method.isEmpty ? [] : [match.method]
    header = match.headers.map { header in
      var result = ServiceRouteHTTPMatchHeader()
      result.name = header.name
      result.invert = header.invert
      switch header.match {
      case "exact": result.exact = header.value
      case "prefix": result.prefix = header.value
      case "suffix": result.suffix = header.value
      case "regex": result.regex = header.value
      default: result.present = true
      }
      return result
    }
    queryParam = match.query.map { parameter in
      var result = ServiceRouteHTTPMatchQueryParam()
      result.name = parameter.name
      switch parameter.match {
      case "exact": result.exact = parameter.value
      case "regex": result.regex = parameter.value
      default: result.present = true
      }
      return result
    }
  }
}

extension ProxyRoute {
  /// - Parameter backends: the route to each service of the rule. Their weights are above 0.
  init(_ rule: HTTPRouteRule, _ backends: [(service: HTTPService, route: ProxyRoute)]) {
    self.init()
    // The filters of an only service count as the rule's, and take precedence.
    let only = backends.count == 1 ? backends[0].service : HTTPService()
    handling.requestHeaders = HTTPHeaderModifiers(rule.filters.headers + only.filters.headers)
    handling.responseHeaders = HTTPHeaderModifiers(rule.responseFilters.headers + only.responseFilters.headers)
    handling.requestTimeout = backends.map(\.route.handling.requestTimeout).max() ?? .zero
    handling.apply(rule.filters)
    // Rewrites and timeouts apply to a whole route, so they cannot differ between its services.
    handling.apply(only.filters)
    hashPolicies = backends.first?.route.hashPolicies ?? []
    guard backends.count > 1 else {
      clusters = backends.flatMap(\.route.clusters)
      return
    }
    let total = backends.reduce(0) { $0 + Double($1.service.weight) }
    for (service, route) in backends {
      for part in route.clusters {
        var cluster = part
        let share = route.clusters.count == 1 ? 10_000 : Double(part.weight)
        cluster.weight = share == 0 ? 0 : max(Int(share * Double(service.weight) / total), 1)
        cluster.requestHeaders = HTTPHeaderModifiers(service.filters.headers, and: part.requestHeaders)
        cluster.responseHeaders = HTTPHeaderModifiers(service.responseFilters.headers, and: part.responseHeaders)
        clusters.append(cluster)
      }
    }
  }
}

extension ServiceRouteDestination {
  /// Applies the path rewrite, timeouts and retries of the filters.
  fileprivate mutating func apply(_ filters: HTTPFilters) {
    if let rewrite = filters.urlRewrite { prefixRewrite = rewrite.path }
    if let timeouts = filters.timeoutFilter {
      if timeouts.requestTimeout != .zero { requestTimeout = timeouts.requestTimeout }
      if timeouts.idleTimeout != .zero { idleTimeout = timeouts.idleTimeout }
    }
    if let retries = filters.retryFilter {
      numRetries = retries.numRetries
      retryOn = retries.retryOn
      retryOnStatusCodes = retries.retryOnStatusCodes
      retryOnConnectFailure = retries.retryOnConnectFailure
    }
  }
}

extension HTTPHeaderModifiers {
  /// Merges the filters into `others`; nil if the result changes nothing.
  fileprivate init?(_ filters: [HTTPHeaderFilter], and others: HTTPHeaderModifiers? = nil) {
    self = others ?? HTTPHeaderModifiers()
    for filter in filters {
      for header in filter.add { add[header.key] = header.value }
      for header in filter.set { set[header.key] = header.value }
      remove += filter.remove
    }
    if isEmptyValue { return nil }
  }
}
