import ConsulClient
import Model
import ProconsulMeshRules

/// `consul config …`: config entries.
enum ConfigCommands {
  static let group = CommandGroup(
    usage: "Usage: consul config <subcommand> [options] [args]",
    about: """
      Manages config entries: cluster-wide settings for services, proxies and gateways.

          $ consul config write web.hcl
          $ consul config read -kind service-defaults -name web
          $ consul config list -kind service-defaults
          $ consul config delete -kind service-defaults -name web

      To preview, write and undo the entries of a whole directory:

          $ consul config diff mesh/
          $ consul config apply mesh/
          $ consul config history
          $ consul config rollback -undo 844
      """,
    entries: [
      .command("apply", "Writes the config entries in files and directories atomically") { apply },
      .command("delete", "Deletes a config entry") { delete },
      .command("diff", "Previews what apply would change, and the effects on the mesh") { diff },
      .command("history", "Lists the changes to config entries") { history },
      .command("list", "Lists the config entries of a kind") { list },
      .command("read", "Shows a config entry") { read },
      .command("rollback", "Restores an earlier version of config entries") { rollback },
      .command("validate", "Validates config entry files without an agent") { validate },
      .command("write", "Creates or updates a config entry") { write },
    ])

  static let kind = Flag.string("kind", "Kind of the entry, such as service-defaults.").offering(
    .fixed(ConfigEntryKind.allCases.map(\.rawValue)))
  static let name = Flag.string("name", "Name of the entry.").offering(
    ValueSource { _, invocation in try await ValueSource.names("Name", "/v1/config/\(invocation[kind])", invocation) })
  private static let cas = Flag.bool("cas", "Apply only if the entry's modify index is still -modify-index.")
  private static let modifyIndex = Flag<UInt64>.uint(
    "modify-index", "Expected modify index for -cas; 0 if the entry must not exist.")

  private static func requiredKind(_ invocation: Invocation) throws -> String {
    if invocation[kind].isEmpty { throw CommandFailure("Missing -kind, such as service-defaults") }
    return invocation[kind]
  }

  private static func requiredName(_ invocation: Invocation) throws -> String {
    if invocation[name].isEmpty { throw CommandFailure("Missing -name") }
    return invocation[name]
  }

  static var write: Command {
    Command(
      usage: "Usage: consul config write [options] FILE",
      about: """
        Writes a config entry from an HCL or JSON file. An existing entry with the same kind and name is replaced. To
        read standard input, pass - as FILE.

            $ consul config write web.hcl
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [cas.any, modifyIndex.any]
    ) { invocation in
      guard invocation.arguments.count == 1, let path = invocation.arguments.first else {
        throw CommandFailure("Expected one argument: the file with the config entry, or - for standard input")
      }
      let file = try await ConfigEntryFile.load(path, invocation)
      let (entry, notes) = storable(file.entry)
      let client = try file.invocation.client()
      let title = "\(entry.kind.rawValue)/\(entry.name)"
      let expected = invocation[cas] ? invocation[modifyIndex] : nil
      let isWritten = try await explaining("Error writing config entry \(title)") {
        try await client.configEntries.write(entry, ifIndex: expected)
      }
      guard isWritten else { throw CommandFailure("Config entry not updated: \(title)") }
      invocation.console.out("Config entry written: \(title)")
      for note in notes { invocation.console.err(note) }
      for caveat in entry.caveats { invocation.console.err("Warning: \(caveat)") }
      await file.invocation.warn(ofUnknownNamesIn: entry)
      return 0
    }
  }

  /// The entry in a form that servers accept, and what the user should know about the change.
  static func storable(_ entry: ConfigEntry) -> (entry: ConfigEntry, notes: [String]) {
    guard var intentions = entry.as(ServiceIntentions.self) else { return (entry, []) }
    let notes = intentions.moveActionsIntoPermissions()
    return (ConfigEntry(intentions), notes)
  }

  static var read: Command {
    Command(
      usage: "Usage: consul config read [options] -kind KIND -name NAME", about: "Shows a config entry as JSON.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [kind.any, name.any]
    ) { invocation in
      let kind = try requiredKind(invocation)
      let name = try requiredName(invocation)
      let client = try invocation.client()
      var entry = try await explaining("Error reading config entry \(kind)/\(name)") {
        try await client.configEntries.read(kind, name, invocation.queryOptions)
      }
      // The hash is internal and not shown to users.
      entry.record.common.hash = 0
      let bytes = Array(entry.record.json.utf8).withUnsafeBytes { prettyJSON($0) }
      invocation.console.out(String(wire: bytes).trimmed)
      return 0
    }
  }

  private static let filter = Flag.string("filter", "Filter expression for the entries.")

  static var list: Command {
    Command(
      usage: "Usage: consul config list [options] -kind KIND",
      about: "Lists the names of the config entries of a kind.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [kind.any, filter.any]
    ) { invocation in
      let kind = try requiredKind(invocation)
      var options = invocation.queryOptions
      options.filter = invocation[filter]
      let client = try invocation.client()
      let entries = try await explaining("Error listing config entries for kind \(kind.goQuoted)") { [options] in
        try await client.configEntries.list(kind, options)
      }
      let isAcross = client.configuration.namespace == "*"
      for entry in entries { invocation.console.out("\(isAcross ? entry.record.service.label : entry.name)") }
      return 0
    }
  }

  // MARK: - Deletion

  private static let filename = Flag.string("filename", "File with the entry, instead of -kind and -name.")

  static var delete: Command {
    Command(
      usage: "Usage: consul config delete [options] ([-kind KIND -name NAME] | [-filename FILE])",
      about: "Deletes a config entry. Succeeds if the entry does not exist.",
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [kind.any, name.any, filename.any, cas.any, modifyIndex.any]
    ) { invocation in
      let (kind, name, placed) = try await target(invocation)
      let index = invocation[modifyIndex]
      if invocation[cas], index == 0 {
        throw CommandFailure("-cas needs the entry's current index: pass it as -modify-index")
      }
      if !invocation[cas], index > 0 { throw CommandFailure("-modify-index is only checked with -cas: add -cas") }
      let client = try placed.client()
      let expected = invocation[cas] ? index : nil
      let isDeleted = try await explaining("Error deleting config entry \(kind)/\(name)") {
        try await client.configEntries.delete(kind, name, ifIndex: expected)
      }
      guard isDeleted else { throw CommandFailure("Config entry not deleted: \(kind)/\(name)") }
      invocation.console.out("Config entry deleted: \(kind)/\(name)")
      return 0
    }
  }

  private static func target(_ invocation: Invocation) async throws -> (kind: String, name: String, placed: Invocation)
  {
    guard !invocation[filename].isEmpty else {
      if invocation[kind].isEmpty { throw CommandFailure("Missing -kind and -name, or -filename") }
      return (invocation[kind], try requiredName(invocation), invocation)
    }
    if !invocation[kind].isEmpty || !invocation[name].isEmpty {
      throw CommandFailure("-filename already names the entry: remove -kind and -name")
    }
    let (entry, placed) = try await ConfigEntryFile.load(invocation[filename], invocation)
    return (entry.kind.rawValue, entry.name, placed)
  }
}
