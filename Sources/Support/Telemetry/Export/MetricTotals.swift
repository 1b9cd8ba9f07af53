import Synchronization

/// A metric with everything since the start of the process, as Prometheus and OTLP want it.
struct MetricTotal {
  enum Value {
    /// NaN if it was not set for longer than the retention time.
    case gauge(Double)
    case counter(Double)
    /// Quantiles are those of the last ten to twenty seconds.
    case sample(count: UInt64, sum: Double, recent: Histogram)
  }

  static let quantiles = [0.5, 0.9, 0.99]

  var key: MetricKey
  /// With the configured prefix.
  var name: String
  var help: String?
  var value: Value
  /// False for a metric that is only declared.
  var hasValue: Bool
}

extension MetricsRegistry {
  /// The metrics that the filter allows and that are declared or have changed recently.
  ///
  /// - Parameters:
  ///   - retention: seconds that count as recent.
  ///   - now: seconds since 1970.
  func totals(_ settings: MetricsSettings, retention: Int64, now: Int64) -> [MetricTotal] {
    let (entries, help) = state.withLock { ($0.entries, $0.help) }
    return entries.compactMap { key, entry in
      let hasValue = entry.hasValue
      let isCurrent = entry.hasChanged || now - entry.lastChange <= retention
      // The host name, if enabled, is added only to gauges that have a value.
      let name = settings.fullName(key.name, isGauge: key.kind == .gauge && hasValue)
      guard settings.allows(name), entry.isDeclared || (hasValue && isCurrent) else { return nil }
      return MetricTotal(
        key: key, name: name, help: help[key.name], value: entry.total(isCurrent: isCurrent), hasValue: hasValue)
    }
  }
}

extension MetricsRegistry.Entry {
  fileprivate func total(isCurrent: Bool) -> MetricTotal.Value {
    switch metric {
    case .gauge(let gauge): return .gauge(isCurrent ? gauge.state.withLock { $0.value } : .nan)
    case .counter(let counter): return .counter(counter.cell.fold(0.0) { $0 += $1.totalSum })
    case .sample(let sample):
      let total = sample.cell.fold((count: UInt64(0), sum: 0.0, recent: Histogram())) { total, state in
        total.count &+= state.totalCount
        total.sum += state.totalSum
        total.recent.merge(state.recent)
        total.recent.merge(state.older)
      }
      return .sample(count: total.count, sum: total.sum, recent: total.recent)
    }
  }

  /// Whether it was ever incremented or set.
  fileprivate var hasValue: Bool {
    switch metric {
    case .gauge(let gauge): gauge.wasEverSet
    case .counter(let counter): counter.cell.fold(false) { $0 = $0 || $1.totalCount > 0 }
    case .sample(let sample): sample.cell.fold(false) { $0 = $0 || $1.totalCount > 0 }
    }
  }

  /// Whether it changed in the current interval.
  fileprivate var hasChanged: Bool {
    switch metric {
    case .gauge(let gauge): gauge.state.withLock { $0.wasSetInInterval }
    case .counter(let counter): counter.cell.fold(false) { $0 = $0 || $1.interval.count > 0 }
    case .sample(let sample): sample.cell.fold(false) { $0 = $0 || $1.interval.count > 0 }
    }
  }
}
