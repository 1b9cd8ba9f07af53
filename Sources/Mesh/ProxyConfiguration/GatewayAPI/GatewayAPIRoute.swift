import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// An HTTP route at one port of a Kubernetes Gateway. Each of its matches keeps its requests, even if no backend can serve them.
struct GatewayAPIRoute: PartRecipe {
  let entry: HTTPRoute
  let listener: Boxed<APIGatewayListener>
  /// The host names of the Gateway's listeners at this port.
  let listenerHostnames: [String]

  func hash(into hasher: inout Hasher) { hasher.combine(entry.name) }

  func make(in context: APIContext, from inputs: inout some ProxyInputs) -> (
    snapshot: SnapshotPart, details: RouteDetails, routes: [RankedRoute]
  ) {
    var draft = ProxySnapshot(draftFor: context.gateway.registration, in: context.gateway.scope)
    let details = details(problems: &draft.problems)
    var routes: [RankedRoute] = []
    for (rule, ruleDetails) in zip(entry.rules, details.rules) {
      let backends = zip(rule.weightedServices, ruleDetails.backends).filter { $0.0.weight > 0 }.map {
        (service: $0, route: draft.route(to: $0.target(from: entry.scope), $1, context, from: &inputs))
      }
      if backends.isEmpty { continue }
      var route = ProxyRoute(rule, backends)
      route.tokens = listener.value.tokens(for: rule)
      route.hostRewrite = ruleDetails.hostname
      route.redirect = ruleDetails.redirect.map(completed)
      let matches: [ServiceRouteHTTPMatch?] = rule.matches.isEmpty ? [nil] : rule.matches.map { .init($0) }
      routes += matches.map { RankedRoute(route, matching: $0, ruleDetails) }
    }
    return (SnapshotPart(draft), details, routes)
  }

  /// A route that was written by hand attaches to all listeners of its port, and loses ties.
  private func details(problems: inout [String]) -> RouteDetails {
    if let stored = RouteDetails(of: entry), stored.rules.map(\.backends.count) == entry.rules.map(\.services.count) {
      return stored
    }
    var kind = RouteDetails.BackendKind.invalid
    if entry.hasGatewayAPIDetails {
      problems.append("route \(entry.name) fails, because its Meta was edited or comes from a newer controller")
    } else if entry.rules.flatMap(\.services).contains(where: { $0.tls?.sds?.certResource.isEmpty == false }) {
      problems.append("route \(entry.name) fails, because a Kubernetes Gateway cannot use TLS.SDS")
    } else {
      kind = .mesh
    }
    var details = RouteDetails()
    details.seniority = "~" + entry.name
    details.listeners = listenerHostnames
    details.hostnames = entry.hostnames.map { $0.lowercased() }
    details.rules = entry.rules.map { rule in
      var details = RouteDetails.Rule()
      details.backends = rule.services.map { _ in RouteDetails.Backend(kind) }
      return details
    }
    return details
  }

  /// The redirect with its scheme filled in. It has a port only if the port is not the scheme's default.
  private func completed(_ redirect: RouteRedirect) -> RouteRedirect {
    var redirect = redirect
    if redirect.scheme.isEmpty {
      redirect.scheme = listener.value.tls.certificates.isEmpty ? "http" : "https"
      if redirect.port == 0 { redirect.port = listener.value.port }
    }
    if redirect.port == (redirect.scheme == "https" ? 443 : 80) { redirect.port = 0 }
    return redirect
  }
}

extension RankedRoute {
  fileprivate init(_ route: ProxyRoute, matching match: ServiceRouteHTTPMatch?, _ details: RouteDetails.Rule) {
    var ranked = match
    if details.standsForPrefixes, let stem = match?.pathExact {
      ranked?.pathExact = ""
      ranked?.pathPrefix = stem + "/"
    }
    self.init(route: route, precedence: ranked.precedence)
    self.route.match = match
    // A rewrite replaces what the path has matched, and a regular expression matches all of it.
    if details.replacesFullPath, let prefix = match?.pathPrefix, !prefix.isEmpty {
      self.route.match?.pathPrefix = ""
      self.route.match?.pathRegex = prefix.map { #"\.+*?()|[]{}^$"#.contains($0) ? "\\\($0)" : "\($0)" }.joined() + ".*"
    }
  }
}
