import ProconsulCodec
import ProconsulSystem

/// The metrics of ten seconds.
package struct MetricsInterval: Sendable, Equatable {
  package struct Gauge: Sendable, Equatable {
    package var name: String
    package var labels: [MetricLabel]
    package var value: Double
  }

  package struct Figures: Sendable, Equatable {
    package var name: String
    package var labels: [MetricLabel]
    package var count: Int
    /// Sum per second.
    package var rate: Double
    package var sum: Double
    package var minimum: Double
    package var maximum: Double
    package var mean: Double
    package var standardDeviation: Double
  }

  /// Seconds since 1970, a multiple of the interval's length.
  package var start: Int64
  package var gauges: [Gauge] = []
  package var counters: [Figures] = []
  package var samples: [Figures] = []

  init(start: Int64) { self.start = start }

  mutating func add(_ key: MetricKey, gauge value: Double) {
    gauges.append(Gauge(name: key.name, labels: key.labels, value: value))
  }

  /// - Returns: Whether there was anything to add.
  @discardableResult
  mutating func add(_ key: MetricKey, _ aggregate: Aggregate) -> Bool {
    guard aggregate.count > 0 else { return false }
    let figures = Figures(
      name: key.name, labels: key.labels, count: aggregate.count,
      rate: aggregate.sum / Double(MetricsRegistry.intervalSeconds), sum: aggregate.sum, minimum: aggregate.minimum,
      maximum: aggregate.maximum, mean: aggregate.mean, standardDeviation: aggregate.standardDeviation)
    if key.kind == .counter { counters.append(figures) } else { samples.append(figures) }
    return true
  }

  /// The same with configured names and filters applied, sorted by name.
  package func named(_ settings: MetricsSettings) -> MetricsInterval {
    var interval = MetricsInterval(start: start)
    interval.gauges = gauges.compactMap { gauge in
      var gauge = gauge
      gauge.name = settings.fullName(gauge.name, isGauge: true)
      return settings.allows(gauge.name) ? gauge : nil
    }.sorted { ($0.name, $0.labels) < ($1.name, $1.labels) }
    interval.counters = Self.named(counters, settings)
    interval.samples = Self.named(samples, settings)
    return interval
  }

  private static func named(_ figures: [Figures], _ settings: MetricsSettings) -> [Figures] {
    figures.compactMap { figures in
      var figures = figures
      figures.name = settings.fullName(figures.name, isGauge: false)
      return settings.allows(figures.name) ? figures : nil
    }.sorted { ($0.name, $0.labels) < ($1.name, $1.labels) }
  }

  /// `2026-01-02 03:04:50 +0000 UTC`
  package var timestamp: String { CalendarTime(unixSeconds: start).formatted("%Y-%m-%d %H:%M:%S +0000 UTC") }
}

private func < (a: (String, [MetricLabel]), b: (String, [MetricLabel])) -> Bool {
  if a.0 != b.0 { return bytewiseLess(a.0, b.0) }
  return a.1.lexicographicallyPrecedes(b.1) {
    $0.name == $1.name ? $0.value < $1.value : $0.name < $1.name
  }
}
