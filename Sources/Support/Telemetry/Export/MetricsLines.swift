import ProconsulCodec
import ProconsulSystem

/// The line protocol of statsd, statsite and DogStatsD.
struct MetricsLines: Sendable {
  enum Dialect: Sendable {
    /// statsd and statsite: label values become parts of the name.
    case plain
    /// DogStatsD: labels become tags. The associated tags are added to every line.
    case tagged([String])
  }

  var dialect: Dialect
  var settings: MetricsSettings

  /// The lines for one change, without line breaks, except between lines that belong together.
  func lines(_ change: MetricChange) -> [String] {
    var isGauge = false
    if case .gauge = change.value { isGauge = true }
    guard settings.allows(settings.fullName(change.name, isGauge: isGauge)) else { return [] }
    let (name, tags) = nameAndTags(change, isGauge: isGauge)
    func line(_ value: Double, _ type: String) -> String? {
      Self.number(value).map { "\(name):\($0)|\(type)\(tags)" }
    }
    switch change.value {
    case .gauge(let value):
      guard let line = line(value, "g") else { return [] }
      // statsd treats a signed value as a change of the gauge ("Metric Types", "Gauges"), so a negative gauge is first set to
      // zero.
      if value.sign == .minus, case .plain = dialect { return ["\(name):0|g\n\(line)"] }
      return [line]
    case .counter(let value): return [line(value, "c")].compactMap(\.self)
    case .sample(let values, let rate):
      let share = rate < 1 ? Self.number(rate).map { "|@\($0)" } ?? "" : ""
      return values.compactMap { line(Double($0), "ms\(share)") }
    }
  }

  private func nameAndTags(_ change: MetricChange, isGauge: Bool) -> (name: String, tags: String) {
    switch dialect {
    case .plain:
      let parts = [settings.fullName(change.name, isGauge: isGauge)] + change.labels.map(\.value)
      return (Self.cleaned(parts.joined(separator: ".")), "")
    case .tagged(let own):
      // Servers that support tags identify hosts themselves, so the host name is not part of the metric name.
      let tags = own + change.labels.map { "\($0.name):\($0.value)" }
      let text = tags.map(Self.cleanedTag).joined(separator: ",")
      return (Self.cleaned("\(settings.prefix).\(change.name)"), tags.isEmpty ? "" : "|#" + text)
    }
  }

  /// Colons, bars and line breaks are syntax.
  private static func cleaned(_ name: String) -> String { replacing([":", " ", "|"], in: name) }
  private static func cleanedTag(_ tag: String) -> String { replacing([",", "|"], in: tag) }

  private static func replacing(_ marks: Set<Unicode.Scalar>, in text: String) -> String {
    var clean = ""
    for scalar in text.unicodeScalars {
      clean.unicodeScalars.append(scalar.acts || marks.contains(scalar) ? "_" : scalar)
    }
    return clean
  }

  /// Formatted as `%f`; nil for NaN and infinity, which servers reject.
  static func number(_ value: Double) -> String? {
    guard value.isFinite else { return nil }
    return Platform.format(value, decimals: 6)
  }
}

/// Packs whole lines into packets of at most `limit` bytes.
struct LinePacker {
  let limit: Int
  private(set) var packets: [[UInt8]] = []

  init(limit: Int) { self.limit = limit }

  mutating func add(_ line: String) {
    let count = line.utf8.count + 1
    if let last = packets.indices.last, packets[last].count + count <= limit {
      packets[last] += line.utf8
      packets[last].append(UInt8(ascii: "\n"))
    } else {
      packets.append(Array(line.utf8) + [UInt8(ascii: "\n")])
    }
  }
}
