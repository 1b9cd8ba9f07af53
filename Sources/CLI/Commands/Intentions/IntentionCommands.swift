import ConsulClient
import Model

/// `consul intention …`: intentions.
enum IntentionCommands {
  static let group = CommandGroup(
    usage: "Usage: consul intention <subcommand> [options] [args]",
    about: """
      Manages intentions, which control the connections between services.

          $ consul intention create web db
          $ consul intention check web db
          $ consul intention list
          $ consul intention match db
      """,
    entries: [
      .command("audit", "Lists the calls that denials in audit mode would block") { IntentionAudit.command },
      .command("check", "Checks whether one service may connect to another") { check.offering(.services) },
      .command("create", "Creates intentions") { IntentionCreate.command.offering(.services) },
      .command("delete", "Deletes an intention") { delete.offering(.services) },
      .command("get", "Shows an intention") { get.offering(.services) },
      .command("list", "Lists the intentions") { list },
      .command("match", "Shows the intentions for a service") { match.offering(.services) },
    ])

  static var check: Command {
    Command(
      usage: "Usage: consul intention check [options] SRC DST",
      about: """
        Checks whether intentions allow one service to connect to another.

            $ consul intention check web db

        The exit code is 0 if the connection is allowed, 1 if it is denied, and 2 on an error.
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy
    ) { invocation in
      guard invocation.arguments.count == 2 else {
        throw CommandFailure("Error: expected two arguments, the source and the destination service", code: 2)
      }
      let client = try invocation.client()
      do {
        _ = try await invocation.placing(service: invocation.arguments[1], .readsExports)
        let isAllowed = try await client.intentions.check(
          source: invocation.arguments[0], destination: invocation.arguments[1], invocation.queryOptions)
        invocation.console.out(isAllowed ? "Allowed" : "Denied")
        return isAllowed ? 0 : 1
      } catch {
        throw CommandFailure("Error checking the connection", because: error, code: 2)
      }
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul intention list [options]",
      about: "Lists the intentions in order of precedence.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy
    ) { invocation in
      let intentions = try await invocation.withClient("Failed to retrieve the intentions list") {
        try await $0.intentions.list(invocation.queryOptions)
      }
      await invocation.noteOtherScopes()
      if intentions.isEmpty { throw CommandFailure("There are no intentions.", code: 2) }
      let rows = intentions.map {
        [$0.id, $0.shownEnds.source, $0.shownAction, $0.shownEnds.destination, String($0.precedence)]
      }
      invocation.console.out(Columns.render([["ID", "Source", "Action", "Destination", "Precedence"]] + rows))
      return 0
    }
  }

  // MARK: - One intention

  /// The intention given by one or two arguments.
  private enum Target {
    case id(String)
    case ends(source: String, destination: String)

    init(_ invocation: Invocation) throws {
      switch invocation.arguments.count {
      case 1: self = .id(invocation.arguments[0])
      case 2: self = .ends(source: invocation.arguments[0], destination: invocation.arguments[1])
      default: throw CommandFailure("Error: expected a source and a destination service, or the id of an intention")
      }
    }

    var missing: CommandFailure {
      switch self {
      case .id(let id): CommandFailure("\(MatchedPhrase.intentionNotFound) with ID \(id.goQuoted)")
      case .ends(let source, let destination):
        CommandFailure(
          "\(MatchedPhrase.intentionNotFound) with source \(source.goQuoted) and destination \(destination.goQuoted)")
      }
    }
  }

  static var get: Command {
    Command(
      usage: "Usage: consul intention get [options] SRC DST",
      about: "Shows an intention by source and destination, or by id.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy
    ) { invocation in
      let target = try Target(invocation)
      let found = try await invocation.withClient("Error reading the intention") { client in
        switch target {
        case .id(let id): try await client.intentions.read(id: id, invocation.queryOptions)
        case .ends(let source, let destination):
          try await client.intentions.read(source: source, destination: destination, invocation.queryOptions)
        }
      }
      guard let found else { throw target.missing }
      invocation.console.out(text(of: found))
      return 0
    }
  }

  static func text(of intention: Intention) -> String {
    var rows = [["Source:", intention.shownEnds.source], ["Destination:", intention.shownEnds.destination]]
    if !intention.shownAction.isEmpty { rows.append(["Action:", intention.shownAction]) }
    if !intention.id.isEmpty { rows.append(["ID:", intention.id]) }
    if !intention.description.isEmpty { rows.append(["Description:", intention.description]) }
    for (key, value) in intention.meta.map({ ($0.key, $0.value) }) { rows.append(["Meta[\(key)]:", value]) }
    rows.append(["Created At:", intention.createdAt.longText])
    let table = Columns.render(rows)
    guard !intention.permissions.isEmpty else { return table }
    var writer = JSONWriter()
    intention.permissions.encodeJSON(&writer, [])
    let json = writer.finish().withUnsafeBytes { prettyJSON($0, indent: "  ") }
    return table + "\nPermissions:\n" + String(wire: json).trimmed
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul intention delete [options] SRC DST",
      about: "Deletes an intention by source and destination, or by id.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy
    ) { invocation in
      let target = try Target(invocation)
      try await invocation.withClient("Error deleting the intention") { client in
        switch target {
        case .id(let id): try await client.intentions.delete(id: id)
        case .ends(let source, let destination):
          try await client.intentions.delete(source: source, destination: destination)
        }
      }
      invocation.console.out("Intention deleted.")
      return 0
    }
  }

  // MARK: - By service

  private static let bySource = Flag.bool("source", "Match intentions with this source.")
  private static let byDestination = Flag.bool("destination", "Match intentions with this destination (default).")

  static var match: Command {
    Command(
      usage: "Usage: consul intention match [options] SRC|DST",
      about: "Shows the intentions for a service in order of precedence.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [byDestination.any, bySource.any]
    ) { invocation in
      guard invocation.arguments.count == 1, let service = invocation.arguments.first else {
        throw CommandFailure("Error: expected one argument, the name of a service")
      }
      if invocation[bySource], invocation[byDestination] {
        throw CommandFailure("Error: -source and -destination conflict: pass only one")
      }
      let client = try invocation.client()
      let side = invocation[bySource] ? "source" : "destination"
      // A source is not checked, because its namespace may be created later.
      if !invocation[bySource] { _ = try await invocation.placing(service: service, .readsExports) }
      let found = try await explaining("Error matching the connection") {
        try await client.intentions.match(service, by: side, invocation.queryOptions)
      }
      for intention in found { invocation.console.out("\(intention.summary)") }
      return 0
    }
  }
}

extension Intention {
  /// The source and destination for display. They include their namespaces, unless both are in the default namespace.
  var shownEnds: (source: String, destination: String) {
    if source.scope.isDefault, destination.scope.isDefault { return (sourceName, destinationName) }
    if !source.scope.isDefaultPartition || !destination.scope.isDefaultPartition {
      return (
        "\(source.partition)/\(source.namespace)/\(sourceName)",
        "\(destination.partition)/\(destination.namespace)/\(destinationName)"
      )
    }
    return (
      sourceNS.isEmpty ? sourceName : "\(sourceNS)/\(sourceName)",
      destinationNS.isEmpty ? destinationName : "\(destinationNS)/\(destinationName)"
    )
  }

  var shownAction: String { auditsDenial ? "deny in audit mode" : action }

  /// `web => db (allow)`
  var summary: String {
    let detail =
      permissions.isEmpty || auditsDenial
      ? shownAction : "\(permissions.count) permission\(permissions.count == 1 ? "" : "s")"
    return "\(shownEnds.source) => \(shownEnds.destination) (\(detail))"
  }
}
