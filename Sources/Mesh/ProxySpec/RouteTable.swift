package import Model
package import ProconsulMeshRules

/// Routes requests by host, then by their other properties.
package struct RouteTable: Record {
  package var name = ""
  package var hosts: [VirtualHost] = []
  /// Whether a proxy rejects the table while one of its clusters is missing; nil keeps the proxy's default.
  package var validatesClusters: Bool?
  /// Whether a host matches with any port in the `Host` header.
  package var ignoresPorts = false

  package init() {}

  package static let schema = Schema<RouteTable>("RouteTable") {
    $0.field("Name", \.name)
    $0.field("Hosts", \.hosts)
    $0.field("ValidatesClusters", \.validatesClusters, .omitEmpty)
    $0.field("IgnoresPorts", \.ignoresPorts, .omitEmpty)
  }
}

/// The routes for a set of host names.
package struct VirtualHost: Record {
  package var name = ""
  /// `*` is any; `*.example.com` and `web.ingress.*` are patterns.
  package var domains: [String] = []
  /// The first match wins.
  package var routes: [ProxyRoute] = []
  package var requestHeaders: HTTPHeaderModifiers?
  package var responseHeaders: HTTPHeaderModifiers?

  package init() {}

  package static let schema = Schema<VirtualHost>("VirtualHost") {
    $0.field("Name", \.name)
    $0.field("Domains", \.domains)
    $0.field("Routes", \.routes)
    $0.field("RequestHeaders", \.requestHeaders, .omitEmpty)
    $0.field("ResponseHeaders", \.responseHeaders, .omitEmpty)
  }
}

/// Sends matching requests to clusters.
package struct ProxyRoute: Record {
  /// Nil matches everything.
  package var match: ServiceRouteHTTPMatch?
  /// One cluster, or several that share the requests.
  package var clusters: [WeightedCluster] = []
  /// Timeouts, retries, path rewrites and header changes. Its `service` is unused.
  package var handling = ServiceRouteDestination()
  /// Whether the `Host` header is rewritten to the endpoint's host name, if it has one.
  package var rewritesHost = false
  /// Replaces the `Host` header; "" keeps it.
  package var hostRewrite = ""
  /// A redirect that answers requests instead of forwarding them. It always has a scheme. Only the built-in proxy
  /// supports it, so the cluster of such a route has no endpoints.
  package var redirect: RouteRedirect?
  /// The parts of a request that select the endpoint.
  package var hashPolicies: [HashPolicy] = []
  /// A request must meet all of these. It gets 401 if it lacks a valid JWT, and 403 if it lacks a claim.
  package var tokens: [IntentionJWTRequirement] = []
  /// Requests over the limit get 429.
  package var rateLimit: RouteRateLimit?

  package init() {}

  package static let schema = Schema<ProxyRoute>("ProxyRoute") {
    $0.field("Match", \.match, .omitEmpty)
    $0.field("Clusters", \.clusters)
    $0.field("Handling", \.handling, .omitEmpty)
    $0.field("RewritesHost", \.rewritesHost, .omitEmpty)
    $0.field("HostRewrite", \.hostRewrite, .omitEmpty)
    $0.field("Redirect", \.redirect, .omitEmpty)
    $0.field("HashPolicies", \.hashPolicies, .omitEmpty)
    $0.field("Tokens", \.tokens, .omitEmpty)
    $0.field("RateLimit", \.rateLimit, .omitEmpty)
  }
}

/// A token bucket for the requests of one route.
package struct RouteRateLimit: Record, Hashable {
  package var requestsPerSecond = 0
  /// The size of the bucket.
  package var burst = 0

  package init() {}

  package static let schema = Schema<RouteRateLimit>("RouteRateLimit") {
    $0.field("RequestsPerSecond", \.requestsPerSecond)
    $0.field("Burst", \.burst)
  }
}

/// A cluster and its share.
package struct WeightedCluster: Record {
  package var name = ""
  /// Hundredths of a percent; ignored if the route has only one cluster.
  package var weight = 0
  package var requestHeaders: HTTPHeaderModifiers?
  package var responseHeaders: HTTPHeaderModifiers?

  package init() {}

  package static let schema = Schema<WeightedCluster>("WeightedCluster") {
    $0.field("Name", \.name)
    $0.field("Weight", \.weight, .omitEmpty)
    $0.field("RequestHeaders", \.requestHeaders, .omitEmpty)
    $0.field("ResponseHeaders", \.responseHeaders, .omitEmpty)
  }
}
