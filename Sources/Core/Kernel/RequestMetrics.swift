import ProconsulTelemetry

package enum RequestMetrics {
  /// For the `duration` of a query or write.
  package static func duration(_ name: String, isHot: Bool = false) -> MetricSample? {
    MetricsRegistry.shared.sample(name, isHot: isHot)
  }
}
