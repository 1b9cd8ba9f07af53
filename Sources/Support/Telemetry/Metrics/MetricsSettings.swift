/// The `telemetry` block of the configuration.
package struct MetricsSettings: Sendable, Equatable {
  /// First part of all names (`metrics_prefix`).
  package var prefix = "consul"
  /// Second part of the names of gauges; nil with `disable_hostname`.
  package var hostName: String?
  /// Name prefixes to allow and block; the longest match wins (`prefix_filter`).
  package var allowedPrefixes: [String] = []
  package var blockedPrefixes: [String] = []
  /// Whether to allow names that match no rule (`filter_default`).
  package var filterDefault = true
  /// Seconds for which unchanged metrics stay exposed to Prometheus; 0 disables it (`prometheus_retention_time`).
  package var prometheusRetention: Int64 = 0
  package var exportsOTLP = false

  package init() {}

  func fullName(_ name: String, isGauge: Bool) -> String {
    if isGauge, let hostName { return "\(prefix).\(hostName).\(name)" }
    return "\(prefix).\(name)"
  }

  func allows(_ fullName: String) -> Bool {
    let allowed = Self.longest(allowedPrefixes, in: fullName)
    let blocked = Self.longest(blockedPrefixes, in: fullName)
    if allowed == nil, blocked == nil { return filterDefault }
    // A prefix in both lists blocks.
    return (allowed ?? -1) > (blocked ?? -1)
  }

  private static func longest(_ prefixes: [String], in name: String) -> Int? {
    prefixes.filter { name.hasPrefix($0) }.map(\.utf8.count).max()
  }
}
