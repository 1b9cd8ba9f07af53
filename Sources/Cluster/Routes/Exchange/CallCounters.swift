import ProconsulHTTPServer
import ProconsulTelemetry

/// Counts catalog requests: received, succeeded and failed.
package struct CallCounters: Sendable {
  package let received: MetricCounter
  private let answered: MetricCounter
  private let failed: [MetricCounter]

  private static let names = [
    "/v1/catalog/register": "catalog_register", "/v1/catalog/deregister": "catalog_deregister",
    "/v1/catalog/datacenters": "catalog_datacenters", "/v1/catalog/nodes": "catalog_nodes",
    "/v1/catalog/services": "catalog_services", "/v1/catalog/service/": "catalog_service_nodes",
    "/v1/catalog/connect/": "catalog_service_nodes", "/v1/catalog/node/": "catalog_node_services",
    "/v1/catalog/node-services/": "catalog_node_service_list",
    "/v1/catalog/gateway-services/": "catalog_gateway_services",
  ]

  /// Nil for endpoints without such counters.
  package init?(_ endpoint: Endpoint, node: String) {
    guard let name = Self.names[endpoint.path] else { return nil }
    let registry = MetricsRegistry.shared
    let labels = [MetricLabel("node", node)]
    received = registry.counter("client.api.\(name)", labels)
    answered = registry.counter("client.api.success.\(name)", labels)
    // Consul has two names for one of them.
    failed = (name == "catalog_service_nodes" ? ["rpc", "api"] : ["rpc"]).map {
      registry.counter("client.\($0).error.\(name)", labels)
    }
  }

  package func ended(hasFailed: Bool) {
    guard hasFailed else { return answered.increment() }
    for counter in failed { counter.increment() }
  }
}

/// Metrics common to all routes.
enum RouteMetrics {
  static let calls = MetricsRegistry.shared.counter("client.rpc", isHot: true)

  /// The latency of requests with this method and path.
  static func duration(_ method: HTTPMethod, _ path: String) -> MetricSample {
    let path = path.drop { $0 == "/" }.replacing("/", with: "_")
    return MetricsRegistry.shared.sample(
      "api.http", [MetricLabel("method", method.name), MetricLabel("path", String(path))], isHot: true)
  }
}
