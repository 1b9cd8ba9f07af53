import Basics

/// The text format of Prometheus, version 0.0.4.
struct PrometheusText {
  private(set) var text = ""

  mutating func begin(_ name: String, _ kind: MetricKind, help: String?) {
    let type =
      switch kind {
      case .counter: "counter"
      case .gauge: "gauge"
      case .sample: "summary"
      }
    text += "# HELP \(name) \(Self.escaped(help ?? name, quotes: false))\n# TYPE \(name) \(type)\n"
  }

  mutating func value(_ name: String, _ labels: [MetricLabel], _ value: Double) {
    text += "\(name)\(Self.braces(labels)) \(Self.number(value))\n"
  }

  mutating func summary(_ name: String, _ labels: [MetricLabel], count: UInt64, sum: Double, _ recent: Histogram) {
    for quantile in MetricTotal.quantiles {
      let label = MetricLabel("quantile", String(quantile))
      value(name, labels + [label], recent.quantile(quantile) ?? .nan)
    }
    value(name + "_sum", labels, sum)
    text += "\(name)_count\(Self.braces(labels)) \(count)\n"
  }

  /// Replaces characters not allowed in names.
  static func name(_ text: String) -> String {
    var name = ""
    for (index, character) in text.utf8.enumerated() {
      switch character {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "_"),
        UInt8(ascii: ":"):
        name.unicodeScalars.append(Unicode.Scalar(character))
      case UInt8(ascii: "0")...UInt8(ascii: "9"):
        if index == 0 { name += "_" }
        name.unicodeScalars.append(Unicode.Scalar(character))
      default: name += "_"
      }
    }
    return name
  }

  private static func braces(_ labels: [MetricLabel]) -> String {
    if labels.isEmpty { return "" }
    let pairs = labels.map { label in
      // Only metric names may contain colons.
      let name = name(label.name).replacing(":", with: "_")
      return "\(name)=\"\(escaped(label.value, quotes: true))\""
    }
    return "{\(pairs.joined(separator: ","))}"
  }

  private static func escaped(_ text: String, quotes: Bool) -> String {
    var result = ""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\\": result += "\\\\"
      case "\n": result += "\\n"
      case "\"" where quotes: result += "\\\""
      default: result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  static func number(_ value: Double) -> String {
    if value.isNaN { return "NaN" }
    if value.isInfinite { return value > 0 ? "+Inf" : "-Inf" }
    if value == value.rounded(), abs(value) < 1e15 { return String(Int64(value)) }
    return "\(value)"
  }
}

extension MetricsRegistry {
  /// All metrics for Prometheus: totals since the start, and quantiles of the last ten to twenty seconds.
  package func prometheusText(_ settings: MetricsSettings) -> String {
    prometheusText(settings, now: WallClock.seconds)
  }

  /// - Parameter now: Seconds since 1970.
  func prometheusText(_ settings: MetricsSettings, now: Int64) -> String {
    let totals = totals(settings, retention: settings.prometheusRetention, now: now)
    var out = PrometheusText()
    for (name, members) in Dictionary(grouping: totals, by: { PrometheusText.name($0.name) }).sorted(by: {
      $0.key < $1.key
    }) {
      let kind = members[0].key.kind
      out.begin(name, kind, help: members[0].help)
      let series = members.filter { $0.key.kind == kind }.map { (order: Self.text($0.key.labels), total: $0) }
      for (_, total) in series.sorted(by: { $0.order < $1.order }) {
        switch total.value {
        case .gauge(let value), .counter(let value): out.value(name, total.key.labels, value)
        case .sample(let count, let sum, let recent):
          out.summary(name, total.key.labels, count: count, sum: sum, recent)
        }
      }
    }
    ProcessMetrics.write(&out)
    return out.text
  }

  private static func text(_ labels: [MetricLabel]) -> String {
    labels.map { "\($0.name)=\($0.value)" }.joined(separator: ",")
  }
}
