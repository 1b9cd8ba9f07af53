import Model
import NIOCore
import ProconsulMeshRules
import ProconsulProxySpec

/// A compiled `ProxyRoute`.
final class Route {
  /// One of the route's weighted clusters.
  final class Target {
    let cluster: Cluster
    let requestMutations: HeaderMutations
    let responseMutations: HeaderMutations
    /// Ingress and API gateways tell the client's address, unless the route takes care of that header itself.
    let appendsForwardedFor: Bool
    let isInvalid: Bool

    init(_ cluster: Cluster, request: [HTTPHeaderModifiers?], response: [HTTPHeaderModifiers?]) {
      self.cluster = cluster
      isInvalid = cluster.settings.isInvalidBackend
      requestMutations = HeaderMutations(request, onProblem: cluster.worker.reportProblem)
      responseMutations = HeaderMutations(response, onProblem: cluster.worker.reportProblem)
      let isEdge = [ServiceKind.ingressGateway, ServiceKind.apiGateway].contains(
        cluster.worker.configuration.snapshot.kind)
      appendsForwardedFor = isEdge && !requestMutations.changes("x-forwarded-for")
    }
  }

  /// For metrics and access logs.
  let name: String
  let stats: TrafficStats
  let matcher: RequestMatcher
  let timeout: TimeAmount
  let idleTimeout: TimeAmount
  let retryPolicy: RetryPolicy
  let hashPolicies: [HashPolicy]
  let rewritesHost: Bool
  let hostRewrite: String?
  let redirect: RouteRedirect?
  /// The length is in bytes.
  let prefixRewrite: (matchedLength: Int, replacement: String)?
  /// Nil admits every request.
  var admission: RouteAdmission?
  /// A target is nil if its cluster does not exist.
  private var targets: [(cumulativeWeight: Int, target: Target?)] = []

  init(_ route: ProxyRoute, of host: VirtualHost, worker: Worker) throws(Pattern.Invalid) {
    let handling = route.handling
    let match = route.match ?? ServiceRouteHTTPMatch()
    let path = [match.pathExact, match.pathRegex, match.pathPrefix].first { !$0.isEmpty } ?? "/"
    let conditionNames = match.header.map(\.name) + match.queryParam.map(\.name)
    matcher = try RequestMatcher(route.match)
    name = ([host.name] + match.methods + [path] + conditionNames).joined(separator: " ")
    stats = worker.stats(ofRoute: name)
    // The defaults are Envoy's, so that a service behaves the same behind either proxy.
    timeout = handling.requestTimeout.timeout(default: .seconds(15))
    idleTimeout = handling.idleTimeout.timeout(default: Timeouts.streamIdle)
    retryPolicy = RetryPolicy(handling)
    hashPolicies = route.hashPolicies
    rewritesHost = route.rewritesHost
    hostRewrite = route.hostRewrite.isEmpty ? nil : route.hostRewrite
    redirect = route.redirect
    // A regular expression matches the whole path.
    let matchedLength = match.pathRegex.isEmpty ? path.utf8.count : .max
    prefixRewrite = handling.prefixRewrite.isEmpty ? nil : (matchedLength, handling.prefixRewrite)

    var cumulativeWeight = 0
    for weighted in route.clusters {
      let target = worker.clusters[weighted.name].map { cluster in
        Target(
          cluster, request: [weighted.requestHeaders, handling.requestHeaders, host.requestHeaders],
          response: [weighted.responseHeaders, handling.responseHeaders, host.responseHeaders])
      }
      cumulativeWeight += Int(UInt32(clamping: weighted.weight))
      targets.append((cumulativeWeight, target))
    }
  }

  func chooseTarget(using random: inout some RandomNumberGenerator) -> Target? {
    guard targets.count > 1, let total = targets.last?.cumulativeWeight, total > 0 else { return targets.first?.target }
    let point = Int.random(in: 0..<total, using: &random)
    return targets.first { $0.cumulativeWeight > point }?.target
  }
}
