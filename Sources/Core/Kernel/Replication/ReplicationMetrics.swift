import ProconsulTelemetry

package enum ReplicationMetrics {
  /// Records the outcome of a replication round.
  ///
  /// - Parameter index: the primary's index that was reached; nil after a failure.
  package static func record(_ subject: String, index: UInt64?) {
    let registry = MetricsRegistry.shared
    registry.gauge("leader.replication.\(subject).status").set(index == nil ? 0 : 1)
    if let index { registry.gauge("leader.replication.\(subject).index").set(Double(index)) }
  }
}
