import Model
import NIOCore
import ProconsulProxySpec

/// A route table with its clusters at hand.
final class Routes {
  private var hosts: [(domain: String, routes: [Route])] = []

  init(_ table: RouteTable, _ worker: Worker) {
    for host in table.hosts {
      let routes = host.routes.compactMap { route -> Route? in
        do throws(Pattern.Invalid) {
          return try Route(route, of: host, worker)
        } catch {
          worker.problem("a route of \(host.name) is left out: \(error.reason)")
          return nil
        }
      }
      hosts += host.domains.map { ($0.asciiLowercased, routes) }
    }
  }

  private func route(for request: Head) -> Route? {
    let name = request.authority.asciiLowercased
    var best: (closeness: Int, routes: [Route]) = (-1, [])
    for host in hosts {
      if let found = closeness(of: host.domain, to: name), found > best.closeness { best = (found, host.routes) }
    }
    return best.routes.first { $0.match.holds(request) }
  }

  /// - Parameter source: the caller's address.
  func admit(_ request: Head, _ passage: Passage, source: @autoclosure () -> String, _ worker: Worker) -> Admission {
    guard let route = route(for: request) else { return .refused(.noRoute) }
    passage.route = route
    guard let target = route.target(using: &worker.random) else { return .refused(.noInstance) }
    passage.cluster = target.cluster
    let plan = Plan(route, target)
    if !route.hashPolicies.isEmpty { (plan.hash, plan.cookie) = route.hashPolicies.hash(of: request, source: source()) }
    if let (length, prefix) = route.rewrite {
      request.headers["x-envoy-original-path"] = request.target
      request.path = prefix + request.path.dropping(bytes: length)
      guard request.isWellFormedRequest else { return .refused(.malformed) }
    }
    target.requestChanges.apply(to: request)
    return .routed(plan)
  }
}

final class Route {
  final class Target {
    let cluster: Cluster
    let requestChanges: HeaderChanges
    let responseChanges: HeaderChanges

    init(_ cluster: Cluster, _ request: [HTTPHeaderModifiers?], _ response: [HTTPHeaderModifiers?]) {
      self.cluster = cluster
      requestChanges = HeaderChanges(request, problem: cluster.worker.problem)
      responseChanges = HeaderChanges(response, problem: cluster.worker.problem)
    }
  }

  let name: String
  let traffic: Traffic
  let match: RequestMatch
  let timeout: TimeAmount
  let idleTimeout: TimeAmount
  let retries: RetryPolicy
  let hashPolicies: [HashPolicy]
  let rewritesHost: Bool
  /// How many bytes of the path are replaced, and by what.
  let rewrite: (length: Int, prefix: String)?
  /// With the running sums of their weights.
  private var targets: [(sum: Int, target: Target?)] = []

  init(_ route: ProxyRoute, of host: VirtualHost, _ worker: Worker) throws(Pattern.Invalid) {
    let (handling, written) = (route.handling, route.match ?? ServiceRouteHTTPMatch())
    let path = [written.pathExact, written.pathRegex, written.pathPrefix].first { !$0.isEmpty } ?? "/"
    match = try RequestMatch(route.match)
    name = ([host.name] + written.methods + [path] + written.header.map(\.name) + written.queryParam.map(\.name))
      .joined(separator: " ")
    traffic = worker.traffic(ofRoute: name)
    // The defaults are Envoy's, so that a service behaves the same behind either.
    timeout = handling.requestTimeout.limit(usual: .seconds(15))
    idleTimeout = handling.idleTimeout.limit(usual: .minutes(5))
    (retries, hashPolicies, rewritesHost) = (RetryPolicy(handling), route.hashPolicies, route.rewritesHost)
    rewrite =
      handling.prefixRewrite.isEmpty
      ? nil : (written.pathRegex.isEmpty ? path.utf8.count : .max, handling.prefixRewrite)
    for share in route.clusters {
      let target = worker.clusters[share.name].map {
        Target(
          $0, [share.requestHeaders, handling.requestHeaders, host.requestHeaders],
          [share.responseHeaders, handling.responseHeaders, host.responseHeaders])
      }
      targets.append(((targets.last?.sum ?? 0) + Int(UInt32(clamping: share.weight)), target))
    }
  }

  fileprivate func target(using random: inout some RandomNumberGenerator) -> Target? {
    guard targets.count > 1, let total = targets.last?.sum, total > 0 else { return targets.first?.target }
    let place = Int.random(in: 0..<total, using: &random)
    return targets.first { $0.sum > place }?.target
  }
}

/// What was decided about one request.
final class Plan {
  let route: Route
  let target: Route.Target
  var hash: UInt64?
  /// For the response to set.
  var cookie: String?
  var tryTimeout = TimeAmount.unlimited
  /// Gets the whole request.
  var mirror: (([Part]) -> Void)?

  init(_ route: Route, _ target: Route.Target) { (self.route, self.target) = (route, target) }
}
