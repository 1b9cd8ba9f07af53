/// Series in Prometheus's text format. Samples with the same name and labels are added up.
struct PrometheusSamples: Sendable {
  private var seriesByFamily: [String: [String]] = [:]
  private var values: [String: Double] = [:]

  mutating func add(_ name: String, _ labels: String, _ value: Int, type: String = "counter") {
    add(family: "\(name) \(type)", "\(name){\(labels)}", Double(value))
  }

  /// - Parameter family: the name and the type, as they follow `# TYPE`.
  mutating func add(family: String, _ series: String, _ value: Double) {
    if values[series] == nil { seriesByFamily[family, default: []].append(series) }
    values[series, default: 0] += value
  }

  var text: String {
    var text = ""
    for (family, allSeries) in seriesByFamily.sorted(by: { $0.key < $1.key }) {
      text += "# TYPE \(family)\n"
      for series in allSeries { text += "\(series) \(Self.format(values[series] ?? 0))\n" }
    }
    return text
  }

  static func format(_ value: Double) -> String { Int(exactly: value).map(String.init) ?? String(value) }

  static func labels(_ pairs: KeyValuePairs<String, String>) -> String {
    pairs.map { name, value in "\(name)=\"\(value.unicodeScalars.map(escaped).joined())\"" }.joined(separator: ",")
  }

  private static func escaped(_ scalar: Unicode.Scalar) -> String {
    switch scalar {
    case "\n": "\\n"
    case "\"", "\\": "\\\(scalar)"
    default: String(scalar)
    }
  }
}
