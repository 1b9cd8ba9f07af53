import ConsulClient
import Model

/// `consul catalog history`: the timeline of a service or a node.
enum CatalogHistoryCommand {
  private static let before = Flag<UInt64?>.optionalUInt("before", "List only changes before this index.")
  private static let configEntries = Flag.bool(
    "config-entries", "Also list changes to config entries and intentions.")
  private static let format = ReportFormat.flag
  private static let limit = Flag.int("limit", default: 50, "Maximum number of changes to list.")
  private static let node = Flag.string("node", "List only changes on this node.")

  /// The maximum number of characters of a check's output in the table. `-format=json` shows the whole output.
  private static let outputMax = 80

  static var command: Command {
    Command(
      usage: "Usage: consul catalog history [options] [SERVICE]",
      about: """
        Lists registrations, deregistrations and health status changes, newest first. With SERVICE, the list covers
        that service and its nodes. Otherwise it covers the whole catalog.

            $ consul catalog history web
            $ consul catalog history -node=worker-3 -config-entries

        The catalog_history option of the servers sets how long they keep these changes.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [before.any, configEntries.any, format.any, limit.any, node.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 1)
      let isJSON = try ReportFormat.isJSON(named: invocation[format])
      let page = try await invocation.withClient("Error reading the history") {
        try await $0.catalog.history(
          service: invocation.arguments.first, node: invocation[node].isEmpty ? nil : invocation[node],
          withConfigEntries: invocation[configEntries], before: invocation[before], limit: invocation[limit],
          invocation.queryOptions)
      }
      if isJSON {
        invocation.console.out(Dynamic.array(page.elements.map(\.json)).prettyText)
      } else if page.elements.isEmpty {
        invocation.console.err("The history has no matching changes.")
      } else {
        let head = ["Index", "Time", "Node", "Subject", "Change", "Cause", "Token", "Output"]
        invocation.console.out(Columns.render([head] + page.elements.map(row)))
      }
      if invocation.arguments.isEmpty || page.elements.isEmpty { await invocation.noteOtherScopes() }
      if page.hasMore, let last = page.elements.last {
        invocation.console.err("For older changes, add -before=\(last.index)")
      }
      return 0
    }
  }

  private static func row(_ change: CatalogChange) -> [String] {
    var what = ["register": "registered", "update": "changed"][change.operation.rawValue] ?? "deregistered"
    var output = ""
    let subject: String
    switch change.subject {
    case .node: subject = "node"
    case .instance(let instance): subject = "instance \(instance.id)"
    case .configEntry(let kind, let name):
      subject = "\(kind) \(name)"
      what = change.operation == .deregister ? "deleted" : "written"
    case .check(let check):
      subject = "check \(check.checkID)"
      guard change.operation != .deregister else { break }
      what = change.previousStatus.map { "\($0) -> \(check.status)" } ?? "\(what) as \(check.status)"
      let line = check.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
      output = line.count > outputMax ? line.prefix(outputMax) + "…" : line
    }
    let time = change.time.map { Timestamp(seconds: $0.seconds).description } ?? ""
    return [
      String(change.index), time, change.nodeName, subject, what, change.cause ?? "", change.accessorID ?? "", output,
    ]
    .map { $0.isEmpty ? "-" : $0 }
  }
}
