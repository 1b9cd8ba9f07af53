import Model
import NIOCore
import ProconsulMeshRules
import ProconsulProxySpec

/// A route table, compiled and linked to one worker's clusters.
final class Router {
  private let worker: Worker
  /// There, a prefix that is rewritten to `/` leaves no `//` behind. A `service-router` replaces it literally.
  private let isAPIGateway: Bool
  let suppressesProxyHeaders: Bool
  private let ignoresPorts: Bool
  private var virtualHosts: [(domain: String, routes: [Route])] = []

  init(_ table: RouteTable, suppressesProxyHeaders: Bool = false, worker: Worker) {
    self.worker = worker
    self.suppressesProxyHeaders = suppressesProxyHeaders
    isAPIGateway = worker.configuration.snapshot.kind == ServiceKind.apiGateway
    ignoresPorts = table.ignoresPorts
    var position = 0
    for host in table.hosts {
      var routes: [Route] = []
      for route in host.routes {
        let limiter = worker.configuration.rateLimiters.limiter(of: route, at: position, in: table)
        position += 1
        do throws(Pattern.Invalid) {
          let compiled = try Route(route, of: host, worker: worker)
          compiled.admission = RouteAdmission(route, limiter: limiter, worker: worker)
          routes.append(compiled)
        } catch {
          worker.reportProblem("a route of \(host.name) is ignored: \(error.reason)")
        }
      }
      virtualHosts += host.domains.map { ($0.asciiLowercased, routes) }
    }
  }

  /// Selects a route and one of its clusters, and applies the route's changes to the request.
  ///
  /// - Parameter original: selects the route in place of the request.
  func route(_ request: Head, as original: Head? = nil, info: StreamInfo) -> RequestDecision {
    guard let route = firstRoute(matching: original ?? request) else { return .reject(.noRoute) }
    info.route = route
    if let refusal = route.admission?.refusal(of: request, info: info) { return refusal }
    guard let target = route.chooseTarget(using: &worker.random) else { return .reject(.noHealthyUpstream) }
    info.cluster = target.cluster
    let plan = ForwardingPlan(route: route, target: target)
    if !route.hashPolicies.isEmpty {
      let source = info.connection.sourceIP?.description ?? ""
      plan.affinity = Affinity(route.hashPolicies, request: request, sourceIP: source, using: &worker.random)
    }
    if let rewrite = route.prefixRewrite {
      if !suppressesProxyHeaders { request.headers["x-envoy-original-path"] = request.target }
      let rest = request.path.dropping(bytes: rewrite.matchedLength)
      let stripsPrefix = isAPIGateway && rewrite.replacement == "/" && rest.begins(with: "/")
      request.path = stripsPrefix ? rest : rewrite.replacement + rest
      guard request.isWellFormedRequest else { return .reject(.malformed) }
    }
    if let host = route.hostRewrite {
      request.authority = host
      guard request.isWellFormedRequest else { return .reject(.malformed) }
    }
    if let redirect = route.redirect {
      guard let response = Head(redirect, of: request) else { return .reject(.malformed) }
      info.cluster = nil
      target.responseMutations.apply(to: response, of: info, on: worker)
      return .respond(response)
    }
    if target.isInvalid { return .reject(.invalidBackend) }
    if target.appendsForwardedFor, let client = info.connection.sourceIP {
      let earlier = request.headers["x-forwarded-for"].flatMap { $0.isEmpty ? nil : $0 + "," } ?? ""
      request.headers["x-forwarded-for"] = earlier + client.description
    }
    target.requestMutations.apply(to: request, of: info, on: worker)
    return .forward(plan)
  }

  /// Only the routes of the most specific virtual host are considered.
  private func firstRoute(matching request: Head) -> Route? {
    var authority = (ignoresPorts ? request.host : request.authority).asciiLowercased
    // Browsers accept the same certificate for `bank.test.`, so that name must not fall through to a wider pattern.
    if ignoresPorts, authority.ends(with: ".") { authority.removeLast() }
    var best: (specificity: Int, routes: [Route]) = (-1, [])
    for host in virtualHosts {
      guard let specificity = domainSpecificity(of: host.domain, for: authority) else { continue }
      if specificity > best.specificity { best = (specificity, host.routes) }
    }
    return best.routes.first { $0.matcher.matches(request) }
  }
}

extension Head {
  /// Returns nil if the request has no host, or the redirect is not valid HTTP.
  fileprivate convenience init?(_ redirect: RouteRedirect, of request: Head) {
    guard !request.host.isEmpty, redirect.scheme.isToken, (300..<400).contains(redirect.status) else { return nil }
    self.init(status: redirect.status)
    let port = redirect.port == 0 ? "" : ":\(redirect.port)"
    headers.add("location", "\(redirect.scheme)://\(request.host)\(port)\(request.target)")
  }
}

/// What the filters have decided about a request that is forwarded.
final class ForwardingPlan {
  let route: Route
  let target: Route.Target
  var affinity = Affinity()
  var perTryTimeout = TimeAmount.unlimited
  var throttle: ResponseThrottle?
  /// What filters change in the response, after the route has.
  var responseEdits: [HeaderEdit] = []
  var bridge: GRPCBridge?
  /// Receives the complete request.
  var mirror: (([Part]) -> Void)?

  init(route: Route, target: Route.Target) {
    self.route = route
    self.target = target
  }
}

/// How specifically a domain such as `*.example.com` or `web.ingress.*` matches a host; nil if it does not. An exact match
/// ranks highest, then suffixes, then prefixes, each by length, and then `*`.
func domainSpecificity(of domain: String, for host: String) -> Int? {
  let length = domain.utf8.count
  if domain == "*" { return 0 }
  if domain.isExactly(host) { return .max }
  guard host.utf8.count >= length else { return nil }
  if domain.begins(with: "*"), host.ends(with: domain.dropping(bytes: 1)) { return (1 << 16) + length }
  if domain.ends(with: "*"), host.utf8.starts(with: domain.utf8.dropLast()) { return length }
  return nil
}
