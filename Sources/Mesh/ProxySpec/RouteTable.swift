import Model

/// Where requests go, by host and then by what else they are like.
package struct RouteTable: Record {
  package var name = ""
  package var hosts: [VirtualHost] = []
  /// Whether a proxy refuses the table while a cluster is missing; nil leaves it to the proxy.
  package var validatesClusters: Bool?

  package init() {}

  package static let schema = Schema<RouteTable>("RouteTable") {
    $0.field("Name", \.name)
    $0.field("Hosts", \.hosts)
    $0.field("ValidatesClusters", \.validatesClusters, .omitEmpty)
  }
}

/// The routes of some host names.
package struct VirtualHost: Record {
  package var name = ""
  /// `*` is any; `*.example.com` and `web.ingress.*` are patterns.
  package var domains: [String] = []
  /// The first that matches counts.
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

/// Where the requests that match go.
package struct ProxyRoute: Record {
  /// Nil matches everything.
  package var match: ServiceRouteHTTPMatch?
  /// One cluster, or several that share the requests.
  package var clusters: [WeightedCluster] = []
  /// Timeouts, retries, another path, headers. Its `service` has no meaning here.
  package var handling = ServiceRouteDestination()
  /// Whether requests carry the host name of the instance that gets them.
  package var rewritesHost = false
  /// What of a request decides which instance gets it.
  package var hashPolicies: [HashPolicy] = []

  package init() {}

  package static let schema = Schema<ProxyRoute>("ProxyRoute") {
    $0.field("Match", \.match, .omitEmpty)
    $0.field("Clusters", \.clusters)
    $0.field("Handling", \.handling, .omitEmpty)
    $0.field("RewritesHost", \.rewritesHost, .omitEmpty)
    $0.field("HashPolicies", \.hashPolicies, .omitEmpty)
  }
}

/// A cluster and its share.
package struct WeightedCluster: Record {
  package var name = ""
  /// Hundredths of a percent; no meaning for the only one.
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
