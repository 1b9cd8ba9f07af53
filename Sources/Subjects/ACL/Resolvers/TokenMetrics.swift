import ProconsulTelemetry

enum TokenMetrics {
  static let resolution = MetricsRegistry.shared.sample("acl.ResolveToken")
  static let cacheHit = MetricsRegistry.shared.counter("acl.token.cache_hit", isHot: true)
  static let cacheMiss = MetricsRegistry.shared.counter("acl.token.cache_miss")
}
