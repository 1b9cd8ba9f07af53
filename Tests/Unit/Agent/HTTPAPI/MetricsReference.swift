@testable import ProconsulTelemetry

/// The reference page of all metrics, generated from their definitions.
enum MetricsReference {
  private static let introduction = """
    # Metrics

    <!-- Generated from the metric definitions by `make docs`; manual changes are lost. -->

    These are the metrics of an agent. [Monitoring](../operating/monitoring.md#metrics) shows how to collect them, and
    [Differences from Consul](differences.md#metrics) lists those that Consul does not have or measures differently.
    Proxies have [their own](../guides/mesh.md#metrics-traces-access-logs).

    Names are given without the prefix, which is `consul.` unless `telemetry.metrics_prefix` sets another. For Prometheus,
    dots and hyphens become underscores: `raft.commitTime` is `consul_raft_commitTime`. A counter only increases, a gauge
    is a current value, and a sample is a distribution, which Prometheus gets as a summary. Some metrics appear only
    after they are first recorded.
    """

  static var markdown: String {
    var lines = [introduction]
    for (title, metrics) in MetricDefinition.sections {
      lines += ["", "## \(title)", "", "| Name | Type | Unit | Labels | Meaning |", "| --- | --- | --- | --- | --- |"]
      lines += metrics.sorted { $0.name < $1.name }.map(row)
    }
    return lines.joined(separator: "\n") + "\n"
  }

  private static func row(_ metric: MetricDefinition) -> String {
    let labels = metric.labels.map { "`\($0)`" }.joined(separator: ", ")
    return "| `\(metric.name)` | \(metric.kind) | \(metric.unit.rawValue) | \(labels) | \(metric.help) |"
  }
}
