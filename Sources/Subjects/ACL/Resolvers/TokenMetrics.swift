import ProconsulTelemetry

enum TokenMetrics {
  private static let resolutions = ["acl.ResolveToken", "acl.resolveToken"].map { MetricsRegistry.shared.sample($0) }
  static let cacheHit = MetricsRegistry.shared.counter("acl.token.cache_hit", isHot: true)
  static let cacheMiss = MetricsRegistry.shared.counter("acl.token.cache_miss")

  static func resolved(since start: UInt64) {
    let milliseconds = Double(MetricClock.now &- start) / 1_000_000
    for sample in resolutions { sample.record(milliseconds) }
  }
}
