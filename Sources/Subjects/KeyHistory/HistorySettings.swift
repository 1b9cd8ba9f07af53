import Model
import ProconsulSubjectAPI

/// The configuration block `kv_history`.
struct HistorySettings: Sendable {
  /// The first one is for all keys.
  var rules = [RetentionRule()]
}

extension HistorySettings: SubjectSettings {
  /// Every write is compared with each of them.
  private static let prefixesMax = 64
  private static let prefixRetention = "720h"
  /// In bytes.
  private static let defaultSizeMax = Int64(RetentionRule().sizeLimit)

  static let title = "History of keys"

  static let options = [
    SubjectOption(
      "kv_history.retention", .duration, default: "15m",
      "How long a server keeps the changes of all keys; 0s keeps none."),
    SubjectOption(
      "kv_history.max_bytes", .int, default: .int(defaultSizeMax),
      "The memory limit of the history of all keys, in bytes. Above it, the oldest changes are dropped early."),
    SubjectOption(
      "kv_history.prefixes", .blocks(prefixOptions),
      "Up to \(prefixesMax) key prefixes, each with its own retention and memory limit."),
  ]

  private static let prefixOptions = [
    SubjectOption("prefix", .string, "The key prefix, such as `config/`."),
    SubjectOption(
      "retention", .duration, "How long the changes under the prefix are kept; by default \(prefixRetention)."),
    SubjectOption(
      "max_bytes", .int, "The memory limit for the changes under the prefix, in bytes; by default \(defaultSizeMax)."),
  ]

  init(_ reader: inout some OptionReader) {
    rules = [RetentionRule(block: "kv_history", &reader)]
    let blocks = reader.blocks("kv_history.prefixes")
    for (position, block) in blocks.enumerated() {
      addPrefix(block, named: "kv_history.prefixes[\(position)]", &reader)
    }
    if blocks.count > Self.prefixesMax { reader.problem("kv_history.prefixes: list at most \(Self.prefixesMax)") }
  }

  private mutating func addPrefix(_ block: Dynamic, named path: String, _ reader: inout some OptionReader) {
    let rule = RetentionRule(
      prefix: block["prefix"]?.string ?? "",
      duration: reader.duration(block["retention"]?.string ?? Self.prefixRetention, named: path + ".retention"),
      sizeLimit: Int(block["max_bytes"]?.int ?? Self.defaultSizeMax))
    if rule.prefix.isEmpty { reader.problem("\(path).prefix: is required; kv_history.retention is for all keys") }
    if rule.prefix.hasPrefix("/") { reader.problem("\(path).prefix: keys do not begin with a slash; remove it") }
    if rules.dropFirst().contains(where: { $0.prefix == rule.prefix }) {
      reader.problem("\(path).prefix: \(rule.prefix.goQuoted) is listed twice")
    }
    rule.check(named: path, &reader)
    rules.append(rule)
  }

}
