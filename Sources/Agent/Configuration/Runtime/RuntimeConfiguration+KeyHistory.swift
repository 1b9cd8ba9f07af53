import Model

extension RuntimeConfiguration {
  /// How long a server keeps the changes of the keys with a prefix.
  package struct HistoryRule: Sendable, Equatable {
    /// Every write is compared with each of them.
    static let prefixesMax = 64
    static let prefixRetention = "720h"
    static let usualSizeLimit: Int64 = 64 << 20
    private static let smallestSizeLimit = 64 << 10

    package var prefix: String
    package var retention: GoDuration
    /// In bytes.
    package var sizeLimit: Int

    static func all(_ reader: inout SettingReader) -> [HistoryRule] {
      var rules = [
        HistoryRule(
          prefix: "", retention: reader.duration("kv_history.retention"), sizeLimit: reader.int("kv_history.max_bytes"))
      ]
      rules[0].check(named: "kv_history", &reader)
      for (position, block) in reader.values.list("kv_history.prefixes").enumerated() {
        let path = "kv_history.prefixes[\(position)]"
        let rule = HistoryRule(
          prefix: block["prefix"]?.string ?? "",
          retention: reader.duration(block["retention"]?.string ?? prefixRetention, named: path + ".retention"),
          sizeLimit: Int(block["max_bytes"]?.int ?? usualSizeLimit))
        if rule.prefix.isEmpty { reader.problem("\(path).prefix: is required; kv_history.retention is for all keys") }
        if rule.prefix.hasPrefix("/") { reader.problem("\(path).prefix: keys do not begin with a slash; remove it") }
        if rules.dropFirst().contains(where: { $0.prefix == rule.prefix }) {
          reader.problem("\(path).prefix: \(rule.prefix.goQuoted) is listed twice")
        }
        rule.check(named: path, &reader)
        rules.append(rule)
      }
      if rules.count > prefixesMax + 1 { reader.problem("kv_history.prefixes: list at most \(prefixesMax)") }
      return rules
    }

    private func check(named path: String, _ reader: inout SettingReader) {
      if retention < .zero { reader.problem("\(path).retention: is negative; use 0s to keep nothing") }
      if sizeLimit < Self.smallestSizeLimit {
        reader.problem("\(path).max_bytes: choose \(Self.smallestSizeLimit) or more")
      }
    }
  }
}
