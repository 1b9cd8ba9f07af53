import ConsulClient
import Model

/// `consul operator autopilot …`: autopilot.
enum AutopilotCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator autopilot <subcommand> [options]",
    about: "Shows the health of the servers, and shows and updates autopilot's configuration.",
    entries: [
      .command("get-config", "Shows the configuration") { get },
      .command("set-config", "Updates the configuration") { set },
      .command("state", "Shows the health of the servers") { state },
    ])

  /// The configuration fields in display order.
  private static let shown = [
    "CleanupDeadServers", "LastContactThreshold", "MaxTrailingLogs", "MinQuorum", "ServerStabilizationTime",
    "RedundancyZoneTag", "DisableUpgradeMigration", "UpgradeVersionTag",
  ]

  static var get: Command {
    Command(
      usage: "Usage: consul operator autopilot get-config [options]",
      about: "Shows autopilot's configuration.",
      clientFlags: ClientFlags.query
    ) { invocation in
      let configuration = try await invocation.withClient("Error querying Autopilot configuration") {
        try await $0.operator.autopilotConfiguration(invocation.queryOptions)
      }
      invocation.console.out(text(of: configuration))
      return 0
    }
  }

  static func text(of configuration: Dynamic) -> String {
    Lines.join(
      shown.map { name in
        let value = configuration[name] ?? .null
        let isTag = name.hasSuffix("Tag")
        return "\(name) = \(isTag ? (value.string ?? "").goQuoted : value.string ?? value.json)"
      })
  }

  // MARK: - Updates

  private static let cleanup = Flag<Bool?>.optionalBool(
    "cleanup-dead-servers", "Whether to remove dead servers when new ones join.")
  private static let contact = Flag<GoDuration?>.optionalDuration(
    "last-contact-threshold", "A server is unhealthy if it has had no contact with the leader for longer than this.")
  private static let trailing = Flag<UInt64?>.optionalUInt(
    "max-trailing-logs", "A server must get within this many log entries of the leader to become healthy.")
  private static let quorum = Flag<UInt64?>.optionalUInt(
    "min-quorum", "Minimum number of servers to keep when removing dead ones.")
  private static let stabilization = Flag<GoDuration?>.optionalDuration(
    "server-stabilization-time", "How long a new server must be healthy before it becomes a voter.")
  private static let zone = Flag.optional(
    "redundancy-zone-tag",
    "Node metadata key that holds a server's redundancy zone. One server in each zone is a voter.")
  private static let migration = Flag<Bool?>.optionalBool(
    "disable-upgrade-migration", "Whether to promote new servers regardless of their version.")
  private static let version = Flag.optional(
    "upgrade-version-tag",
    "Node metadata key that holds a server's version. Once a complete set of newer servers has joined, they "
      + "replace the older servers as voters.")

  static var set: Command {
    Command(
      usage: "Usage: consul operator autopilot set-config [options]",
      about: "Updates autopilot's configuration. Fields without a flag keep their value.",
      clientFlags: ClientFlags.query,
      flags: [
        cleanup.any, contact.any, trailing.any, quorum.any, stabilization.any, zone.any, migration.any, version.any,
      ]
    ) { invocation in
      let client = try invocation.client()
      let old = try await explaining("Error querying Autopilot configuration") {
        try await client.operator.autopilotConfiguration()
      }
      let changed = try await explaining("Error setting Autopilot configuration") {
        try await client.operator.setAutopilotConfiguration(
          applying(old, invocation), ifIndex: old["ModifyIndex"]?.uint ?? 0)
      }
      guard changed else {
        throw CommandFailure("Someone else changed the configuration at the same time: run the command again")
      }
      invocation.console.out("Configuration updated!")
      return 0
    }
  }

  private static func applying(_ configuration: Dynamic, _ invocation: Invocation) -> Dynamic {
    var changes: [String: Dynamic] = [:]
    changes["CleanupDeadServers"] = invocation[cleanup].map { .bool($0) }
    changes["LastContactThreshold"] = invocation[contact].map { .string($0.description) }
    changes["MaxTrailingLogs"] = invocation[trailing].map { .uint($0) }
    changes["MinQuorum"] = invocation[quorum].map { .uint($0) }
    changes["ServerStabilizationTime"] = invocation[stabilization].map { .string($0.description) }
    changes["RedundancyZoneTag"] = invocation[zone].map { .string($0) }
    changes["DisableUpgradeMigration"] = invocation[migration].map { .bool($0) }
    changes["UpgradeVersionTag"] = invocation[version].map { .string($0) }
    let members = (configuration.object ?? DynamicObject()).map { (key: $0.key, value: changes[$0.key] ?? $0.value) }
    return .object(DynamicObject(members))
  }

  // MARK: - Health

  private static let format = ReportFormat.flag

  static var state: Command {
    Command(
      usage: "Usage: consul operator autopilot state [options]",
      about: "Shows the health of the servers as seen by the leader.",
      clientFlags: ClientFlags.query,
      flags: [format.any]
    ) { invocation in
      let isJSON = try ReportFormat.isJSON(named: invocation[format])
      let state = try await invocation.withClient("Error querying Autopilot state") {
        try await $0.operator.autopilotState(invocation.queryOptions)
      }
      invocation.console.out(isJSON ? state.prettyText : report(state))
      return 0
    }
  }

  static func report(_ state: Dynamic) -> String {
    func text(_ value: Dynamic?) -> String { value.map { $0.string ?? $0.json } ?? "" }
    var lines = [
      "Healthy:                      \(text(state["Healthy"]))",
      "Failure Tolerance:            \(text(state["FailureTolerance"]))",
      "Optimistic Failure Tolerance: \(text(state["OptimisticFailureTolerance"]))",
      "Leader:                       \(text(state["Leader"]))",
      "Voters:",
    ]
    lines += (state["Voters"]?.array ?? []).map { "   \(text($0))" }
    if let replicas = state["ReadReplicas"]?.array { lines += ["Read Replicas:"] + replicas.map { "   \(text($0))" } }
    for (title, member) in [("Redundancy Zones:", "RedundancyZones"), ("Upgrade:", "Upgrade")] {
      if let section = state[member] { lines += [title] + outline(section, indent: "   ") }
    }
    lines.append("Servers:")
    for (id, server) in (state["Servers"]?.object ?? DynamicObject()).sorted(by: { $0.key < $1.key }) {
      lines.append("   \(id)")
      for (title, member) in [
        ("Name:", "Name"), ("Address:", "Address"), ("Version:", "Version"), ("Status:", "Status"),
        ("Node Type:", "NodeType"), ("Node Status:", "NodeStatus"), ("Healthy:", "Healthy"),
        ("Last Contact:", "LastContact"), ("Last Term:", "LastTerm"), ("Last Index:", "LastIndex"),
        ("Redundancy Zone:", "RedundancyZone"), ("Upgrade Version:", "UpgradeVersion"),
      ] where server[member] != nil {
        let padding = String(repeating: " ", count: max(17 - title.count, 1))
        lines.append("      \(title)\(padding)\(text(server[member]))")
      }
      let meta = (server["Meta"]?.object ?? DynamicObject()).sorted { $0.key < $1.key }
      if !meta.isEmpty { lines.append("      Meta") }
      for (key, value) in meta { lines.append("         \(key.goQuoted): \(text(value).goQuoted)") }
    }
    return Lines.block(lines)
  }

  /// One line for each member and element, indented by its depth.
  private static func outline(_ value: Dynamic, indent: String) -> [String] {
    guard let members = value.object else { return (value.array ?? []).map { indent + ($0.string ?? $0.json) } }
    return members.flatMap { name, member in
      guard member.object != nil || member.array != nil else {
        return ["\(indent)\(name): \(member.string ?? member.json)"]
      }
      return ["\(indent)\(name):"] + outline(member, indent: indent + "   ")
    }
  }
}

extension Flag where Value == Bool? {
  /// A boolean that is nil if not given.
  static func optionalBool(_ name: String, _ help: String) -> Flag {
    Flag(name: name, placeholder: "true|false", help: help, defaultValue: nil, shownDefault: nil) {
      text, value throws(FlagValueError) in
      guard let parsed = Bool(goText: text) else { throw .syntax }
      value = parsed
    }
  }
}

extension Flag where Value == UInt64? {
  static func optionalUInt(_ name: String, _ help: String) -> Flag {
    Flag(name: name, placeholder: "value", help: help, defaultValue: nil, shownDefault: nil) {
      text, value throws(FlagValueError) in
      let number: UInt64 = try parseInteger(text)
      value = number
    }
  }
}

extension Flag where Value == GoDuration? {
  static func optionalDuration(_ name: String, _ help: String) -> Flag {
    Flag(name: name, placeholder: "duration", help: help, defaultValue: nil, shownDefault: nil) {
      text, value throws(FlagValueError) in
      guard let parsed = GoDuration(text) else { throw .message(GoDuration.reason(text)) }
      value = parsed
    }
  }
}
