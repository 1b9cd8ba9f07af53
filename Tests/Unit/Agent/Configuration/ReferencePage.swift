import Model

@testable import ProconsulAgentConfiguration

/// The reference page of all options, generated from the option table, so that it matches the program.
enum ReferencePage {
  private static let sections: [(title: String, settings: [Setting])] =
    [
      ("General", SettingTable.general), ("Addresses", SettingTable.addresses), ("Ports", SettingTable.ports),
      ("Cluster", SettingTable.cluster), ("Node", SettingTable.node), ("Logging", SettingTable.logging),
      ("Checks", SettingTable.checks), ("Limits", SettingTable.limits), ("Performance", SettingTable.performance),
      ("DNS", SettingTable.dns), ("HTTP API", SettingTable.http), ("Web UI", SettingTable.userInterface),
      ("Access control", SettingTable.accessControl), ("Gossip encryption", SettingTable.encryption),
      ("TLS", SettingTable.tls), ("Automatic TLS and configuration", SettingTable.automaticTLS),
      ("Enrollment", SettingTable.enrollment), ("Local snapshots", SettingTable.localSnapshots),
      ("Service mesh", SettingTable.mesh), ("Raft", SettingTable.raft),
    ] + SettingTable.subjects + [
      ("Gossip", SettingTable.gossip),
      ("Telemetry", SettingTable.telemetry), ("Traces and audit log", SettingTable.tracingAndAudit),
      ("Services, checks and watches", SettingTable.definitions),
      ("Unsupported features", SettingTable.enterprise),
      ("Development and tests", SettingTable.development),
    ]

  /// The page in Markdown.
  static var markdown: String {
    var lines = [
      "# Configuration", "",
      "<!-- Generated from the option table by `make docs`; manual changes are lost. -->", "",
      "An agent reads its options from files in HCL or JSON (`-config-file`, `-config-dir`), from fragments (`-hcl`) and",
      "from flags; later ones take precedence. Lists from several sources are appended, maps are merged.",
      "Blocks are written as `block { option = value }`; this page uses dotted names.", "",
      "`consul validate FILE …` checks a configuration. Options marked *reload* take effect with `consul reload` or",
      "`SIGHUP`, all others with a restart. Durations are strings such as `10s`, `5m` or `1h30m`.",
    ]
    for (title, settings) in sections {
      let shown = settings.filter { !$0.traits.contains(.unwritable) }
      guard !shown.isEmpty else { continue }
      lines += ["", "## \(title)", ""]
      for setting in shown { lines += entry(setting, prefix: "", indentation: "") }
    }
    lines += [
      "", "## Deprecated names", "", "Still accepted, with a warning.", "", "| name | replacement |", "| --- | --- |",
    ]
    lines += Deprecation.all.map { deprecation in
      let also = deprecation.turnsOn.map { "; enables `\($0)` unless that is set" } ?? ""
      return "| `\(deprecation.path)` | \(deprecation.replacement.map { "`\($0)`" } ?? "no effect")\(also) |"
    }
    return lines.joined(separator: "\n") + "\n"
  }

  private static func entry(_ setting: Setting, prefix: String, indentation: String) -> [String] {
    var facts = [type(setting.type)]
    if let value = setting.defaultValue, let text = text(of: value) { facts.append("default `\(text)`") }
    if setting.reload != nil { facts.append("*reload*") }
    if setting.traits.contains(.secret) { facts.append("secret") }
    if setting.traits.contains(.enterprise) || setting.inert != nil { facts.append("no effect") }
    if setting.traits.contains(.ours) { facts.append("not in Consul") }
    let reason = setting.inert.map { " No effect: \($0.reason)." } ?? ""
    var lines = [
      "\(indentation)- `\(prefix)\(setting.path)` (\(facts.joined(separator: ", "))): \(setting.meaning)\(reason)"
    ]
    switch setting.type {
    case .blocks(let members), .namedBlocks(let members):
      for member in members { lines += entry(member, prefix: "", indentation: indentation + "  ") }
    default: break
    }
    return lines
  }

  private static func type(_ type: SettingType) -> String {
    switch type {
    case .bool: "boolean"
    case .int: "integer"
    case .double: "number"
    case .string: "string"
    case .duration: "duration"
    case .strings: "list of strings"
    case .stringMap: "map of strings"
    case .durationMap: "map of durations"
    case .object: "object"
    case .objects: "list of objects"
    case .blocks: "list of blocks"
    case .namedBlocks: "named blocks"
    case .definitions(.service): "service definitions"
    case .definitions(.check): "check definitions"
    }
  }

  /// Nil for empty values.
  private static func text(of value: Dynamic) -> String? {
    switch value {
    case .null: nil
    case .string(let text): text.isEmpty ? nil : text
    case .array(let elements): elements.isEmpty ? nil : value.json
    case .object(let members): members.isEmpty ? nil : value.json
    default: value.json
    }
  }
}
