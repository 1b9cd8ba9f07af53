// What an agent prints on SIGUSR1: `[2026-01-02 03:04:50 +0000 UTC][C] 'consul.rpc.query': Count: 5 Sum: 5.000`.

import ProconsulCodec
import ProconsulSystem
import Synchronization

extension MetricsRegistry {
  /// The completed intervals, oldest first, or the current one if none is complete.
  package var recentIntervals: [MetricsInterval] {
    let completed = state.withLock { $0.completed }
    guard completed.isEmpty else { return completed }
    collect()
    return [lastInterval]
  }
}

extension MetricsInterval {
  /// A line for each gauge (G), counter (C) and sample (S). Label values are parts of the name.
  package func text(_ settings: MetricsSettings) -> String {
    let interval = named(settings)
    func line(_ kind: String, _ name: String, _ labels: [MetricLabel], _ value: String) -> String {
      let name = ([name] + labels.map(\.value)).joined(separator: ".").printable()
      return "[\(timestamp)][\(kind)] '\(name)': \(value)"
    }
    let gauges = interval.gauges.map { line("G", $0.name, $0.labels, Self.fixed($0.value)) }
    let counters = interval.counters.map { line("C", $0.name, $0.labels, $0.text) }
    let samples = interval.samples.map { line("S", $0.name, $0.labels, $0.text) }
    return (gauges + counters + samples).joined(separator: "\n")
  }

  /// With three decimal places.
  fileprivate static func fixed(_ value: Double) -> String {
    Platform.format(value, decimals: 3)
  }
}

extension MetricsInterval.Figures {
  /// If all values are equal, count and sum suffice.
  fileprivate var text: String {
    let fixed = MetricsInterval.fixed
    let range =
      standardDeviation == 0
      ? "" : " Min: \(fixed(minimum)) Mean: \(fixed(mean)) Max: \(fixed(maximum)) Stddev: \(fixed(standardDeviation))"
    return "Count: \(count)\(range) Sum: \(fixed(sum))"
  }
}
