import ProconsulHTTPServer
import ProconsulTelemetry

/// Counts the requests to one endpoint: received, succeeded and failed.
package struct CallCounters: Sendable {
  /// How the metrics of an endpoint are named.
  package struct Names: Sendable, ExpressibleByStringLiteral {
    let name: String
    /// Failures are counted under each of these prefixes.
    package var errorPrefixes = ["client.rpc.error"]

    package init(stringLiteral name: String) { self.name = name }
  }

  package let received: MetricCounter
  private let answered: MetricCounter
  private let failed: [MetricCounter]

  /// Nil for endpoints without such counters.
  package init?(_ endpoint: Endpoint, node: String) {
    guard let counter = endpoint.counter else { return nil }
    let name = counter.name
    let registry = MetricsRegistry.shared
    let labels = [MetricLabel("node", node)]
    received = registry.counter("client.api.\(name)", labels)
    answered = registry.counter("client.api.success.\(name)", labels)
    failed = counter.errorPrefixes.map { registry.counter("\($0).\(name)", labels) }
  }

  package func ended(hasFailed: Bool) {
    guard hasFailed else { return answered.increment() }
    for counter in failed { counter.increment() }
  }
}

/// Metrics common to all routes.
enum RouteMetrics {
  /// The latency of requests with this method and path.
  static func duration(_ method: HTTPMethod, _ path: String) -> MetricSample {
    let path = path.drop { $0 == "/" }.replacing("/", with: "_")
    return MetricsRegistry.shared.sample(
      "api.http", [MetricLabel("method", method.name), MetricLabel("path", String(path))], isHot: true)
  }
}
