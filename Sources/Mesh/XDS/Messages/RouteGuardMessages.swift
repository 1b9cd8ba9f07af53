import Model
import ProconsulProxySpec

// The JWT requirements and rate limits of routes.

extension Translation {
  /// The HTTP filters that the routes of a listener need.
  func routeGuards(_ requests: HTTPHandling) -> [Dynamic] {
    guard let table = requests.routes ?? routeTables[requests.routeTable] else { return [] }
    let tokens = tokenFilter(for: table.tokenProviderNames.sorted(), selectsRoutes: true)
    let isLimited = table.hosts.contains { $0.routes.contains { $0.rateLimit != nil } }
    let limits = Dynamic.part(RouteRateLimit.filterName, RouteRateLimit.type, ["statPrefix": "rate_limits"])
    return [tokens, isLimited ? limits : nil].compactMap(\.self)
  }

  /// The routes that take the place of one with JWT requirements.
  ///
  /// They match on the verified claims. Open connections keep the filters of a former listener but get new routes, so a filter
  /// that only consults the route would let their requests through unverified.
  ///
  /// - Parameter message: the route without its requirements.
  func guarded(_ message: Dynamic, by requirements: [IntentionJWTRequirement]) -> [Dynamic] {
    let match = message["match"] ?? [:]
    // All matchers of a route must hold, so each choice of one provider per requirement needs its own.
    let choices = requirements.reduce([[IntentionJWTProvider]()]) { chosen, requirement in
      chosen.flatMap { former in requirement.providers.map { former + [$0] } }
    }
    let admitted = choices.map { providers in
      var route = message
      let matchers = providers.flatMap { [tokenMatcher(of: $0)] + $0.claimMatchers }
      route.set("match", match.with(["dynamicMetadata": .array(matchers)]))
      return route
    }
    let forbidden = choices.map { providers -> Dynamic in
      [
        "match": match.with(["dynamicMetadata": .array(providers.map(tokenMatcher))]),
        "directResponse": ["status": 403, "body": ["inlineString": "the JWT lacks a required claim"]],
      ]
    }
    let unauthorized: Dynamic = [
      "match": match,
      "directResponse": ["status": 401, "body": ["inlineString": "a valid JWT is required"]],
      "responseHeadersToAdd": [["header": ["key": "www-authenticate", "value": "Bearer"]]],
    ]
    return admitted + forbidden + [unauthorized]
  }

  /// Keeps the JWT filter off a route without requirements, whose service may want to verify the token itself.
  static let unverifiedRoute: Dynamic = .message([
    tokenFilterName: .typed("filters.http.jwt_authn.v3.PerRouteConfig", ["disabled": true])
  ])
}

extension RouteRateLimit {
  /// Differs from the name of the extension's filter, which a listener may have as well.
  fileprivate static let filterName = "consul.rate_limits"
  fileprivate static let type = "filters.http.local_ratelimit.v3.LocalRateLimit"

  /// The `typedPerFilterConfig` of a route.
  var message: Dynamic {
    let always: Dynamic = ["defaultValue": ["numerator": 100]]
    let bucket = Dynamic.message([
      "maxTokens": .number(burst), "tokensPerFill": .number(requestsPerSecond), "fillInterval": "1s",
    ])
    return .message([
      Self.filterName: .typed(
        Self.type,
        ["statPrefix": "rate_limits", "tokenBucket": bucket, "filterEnabled": always, "filterEnforced": always])
    ])
  }
}
