import ProconsulTelemetry

package enum ReplicationMetrics {
  /// Records how a round of replication ended.
  ///
  /// - Parameter index: how far the primary datacenter was followed; nil after a failure.
  package static func record(_ subject: String, index: UInt64?) {
    let registry = MetricsRegistry.shared
    registry.gauge("leader.replication.\(subject).status").set(index == nil ? 0 : 1)
    if let index { registry.gauge("leader.replication.\(subject).index").set(Double(index)) }
  }
}
