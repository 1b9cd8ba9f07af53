import Model

extension SettingTable {
  private typealias Rule = RuntimeConfiguration.HistoryRule

  static let keyHistory: [Setting] = [
    Setting(
      "kv_history.retention", .duration, default: "15m", traits: [.ours], reload: .keyHistory,
      "How long a server keeps the changes of all keys; 0s keeps none."),
    Setting(
      "kv_history.max_bytes", .int, default: .int(Rule.usualSizeLimit), traits: [.ours], reload: .keyHistory,
      "Memory for those changes, in bytes; beyond it the oldest are dropped early."),
    Setting(
      "kv_history.prefixes", .blocks(historyPrefix), traits: [.ours], reload: .keyHistory,
      "Prefixes whose changes are kept longer, up to \(Rule.prefixesMax)."),
  ]

  private static let historyPrefix: [Setting] = [
    Setting("prefix", .string, "The start of the keys, such as `config/`."),
    Setting("retention", .duration, "How long their changes are kept; by default \(Rule.prefixRetention)."),
    Setting("max_bytes", .int, "Memory for their changes, in bytes; by default \(Rule.usualSizeLimit)."),
  ]
}
