import ConsulClient
import Model

/// `consul watch`: shows a view of the cluster once, or runs a program whenever it changes.
enum WatchCommand {
  private static let changes = Flag.bool(
    "changes",
    "Follow every change instead of only the latest state, and print one line of JSON for each. Works with "
      + "-prefix for keys, and with -type=catalog for the catalog."
  )
  private static let index = Flag<UInt64?>.optionalUInt(
    "index", "With -changes: resume after this index. By default the watch starts from the current state.")
  private static let history = Flag.string(
    "history",
    "With -index: the CONSUL_HISTORY value that came with that index. It lets the watch detect a snapshot "
      + "restore that has happened since.")
  private static let filter = Flag.string("filter", "Filter expression for the results.")
  private static let key = Flag.string("key", "Key to watch; for the type key.").offering(.keys)
  private static let name = Flag.string(
    "name", "Name of the events to watch; for the type event. By default all events.")
  private static let passingOnly = Flag.string(
    "passingonly", placeholder: "true|false",
    "Whether to omit instances with failing checks; for the types service and health.")
  private static let prefix = Flag.string("prefix", "Key prefix to watch; for the type keyprefix, and for -changes.")
    .offering(.keys)
  private static let service = Flag.strings(
    "service", placeholder: "string",
    "Service to watch; for the types service, health and checks. With the type health, it may be given several times."
  ).offering(.services)
  private static let shell = Flag.bool(
    "shell", default: true, "Run the program in a shell: SHELL from the environment, or /bin/sh.")
  private static let state = Flag.string("state", "State of the checks to watch; for the type checks.")
  private static let tag = Flag.strings(
    "tag", "Show only instances with this tag; for the type service. May be given several times.")
  private static let type = Flag.string(
    "type",
    "What to watch: key, keyprefix, services, nodes, service, health, checks or event. With -changes, the "
      + "type can also be catalog."
  ).offering(.fixed(Watch.typeNames))

  /// Types supported only in agent configurations.
  private static let internalTypes: Set<String> = ["connect_roots", "connect_leaf", "agent_service"]

  static var command: Command {
    Command(
      usage: "Usage: consul watch [options] [child...]",
      about: """
        Runs a program whenever a view of the cluster changes, such as a key or the instances of a service. The program
        also runs once at the start. It receives the view as JSON on standard input, and the view's index in the
        environment variable CONSUL_INDEX. Without a program, the command prints the current view as JSON and exits.

            $ consul watch -type=key -key=app/settings
            $ consul watch -type=service -service=web ./update-balancer.sh
            $ consul watch -type=health -filter='"public" in Service.Tags' ./update-balancer.sh

        With -changes, the command delivers every change to the keys under a prefix. The program receives the changes
        as a JSON list, and the position to resume from in CONSUL_INDEX and CONSUL_HISTORY. If the servers no longer
        have the next change, the exit code is 2.

            $ consul watch -changes -prefix=app/ -index=844

        You can follow the changes to the catalog in the same way. Unless you pass -index, the output starts with the
        current contents of the catalog.

            $ consul watch -changes -type=catalog

        Without -changes, -type is required. The other options depend on the type.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        changes.any, filter.any, history.any, index.any, key.any, name.any, passingOnly.any, prefix.any, service.any,
        shell.any,
        state.any, tag.any,
        type.any,
      ],
      startsProgram: true,
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    if invocation[changes] { return try await Interrupts.cancelling { try await followChanges(invocation) } }
    guard invocation[index] == nil, invocation[history].isEmpty else {
      throw CommandFailure("-index and -history work only with -changes: add -changes")
    }
    let watch = try watch(invocation)
    let client = try invocation.client()
    // Any response shows that the agent is reachable. This route needs no server, so a watch also starts during an
    // outage.
    _ = try await explaining("Error querying Consul agent") {
      try await client.send(APIRequest("GET", "/v1/agent/version"))
    }
    guard !invocation.arguments.isEmpty else {
      let update = try await explaining("Error querying Consul agent") { try await watch.query(client) }
      invocation.console.out(pretty(update.json))
      return 0
    }
    do {
      return try await Interrupts.cancelling { try await follow(watch, client, invocation) }
    } catch is CancellationError {
      return 0
    }
  }

  private static func watch(_ invocation: Invocation) throws -> Watch {
    guard !invocation[type].isEmpty else { throw CommandFailure("Watch type must be specified", showsHelp: true) }
    guard invocation[type] != "catalog" else {
      throw CommandFailure("-type=catalog is a feed of changes: add -changes")
    }
    guard !internalTypes.contains(invocation[type]) else {
      throw CommandFailure("Type \(invocation[type]) works only in the watches of an agent's configuration")
    }
    var parameters = DynamicObject()
    for flag in [type, key, prefix, state, name, filter] where !invocation[flag].isEmpty {
      parameters.append(flag.name, .string(invocation[flag]))
    }
    let services = invocation[service].filter { !$0.isEmpty }
    if invocation[type] == "health" {
      parameters.append("service", .array(services.map { .string($0) }))
    } else if let last = invocation[service].last, !last.isEmpty {
      // As in Consul, the last one counts.
      if Set(services).count > 1 {
        invocation.console.err("Only the service \(last.goQuoted) is watched: to watch several, use -type=health")
      }
      parameters.append("service", .string(last))
    }
    if !invocation[tag].isEmpty { parameters.append("tag", .array(invocation[tag].map { .string($0) })) }
    if !invocation[passingOnly].isEmpty {
      guard let value = Bool(goText: invocation[passingOnly]) else {
        throw CommandFailure(
          "-passingonly must be true or false, not \"\(invocation[passingOnly])\"")
      }
      parameters.append("passingonly", .bool(value))
    }
    do {
      var watch = try Watch(parameters: parameters)
      watch.options.allowStale = invocation[ClientFlags.stale]
      return watch
    } catch {
      throw CommandFailure(error.description)
    }
  }

  private static func follow(_ watch: Watch, _ client: ConsulClient, _ invocation: Invocation) async throws -> Int32 {
    let console = invocation.console
    try await watch.follow(
      client,
      onFailure: { error, pause in
        console.err("Watch failed: \(describe(error)), next attempt in \(pause.components.seconds)s")
      },
      onUpdate: { try await runHandler(with: $0.json, index: $0.index, invocation) })
  }

  private static func followChanges(_ invocation: Invocation) async throws -> Int32 {
    let others = [filter, key, name, passingOnly, state].map { invocation[$0] } + invocation[service] + invocation[tag]
    let isCatalog = invocation[type] == "catalog" && invocation[prefix].isEmpty
    guard others.allSatisfy(\.isEmpty), isCatalog || ["", "keyprefix"].contains(invocation[type]) else {
      throw CommandFailure(
        "-changes follows either the keys under -prefix, or the catalog with -type=catalog: remove the other "
          + "options")
    }
    let client = try invocation.client()
    let options = invocation.queryOptions
    let report: @Sendable (any Error) -> Void = {
      invocation.console.err("Watch failed, and is retried: \(describe($0))")
    }
    var start = (index: invocation[index] ?? 0, history: invocation[history].isEmpty ? nil : invocation[history])
    if isCatalog {
      if invocation[index] == nil {
        let contents = try await explaining("Error querying Consul agent") {
          try await client.catalog.contents(options)
        }
        try await show(contents, \.json, invocation)
        start = (contents.index, contents.history)
      }
      let pages = client.catalog.changes(after: start.index, history: start.history, options, onFailure: report)
      return try await show(pages, \.json, remedy: "Start again without -index.", invocation)
    }
    if invocation[index] == nil {
      let now = try await explaining("Error querying Consul agent") {
        try await client.kv.page(prefix: invocation[prefix], limit: 1, options)
      }
      start = (now.index, start.history ?? now.history)
    }
    let pages = client.kv.changes(
      prefix: invocation[prefix], after: start.index, history: start.history, options, onFailure: report)
    return try await show(pages, \.json, remedy: "Read the keys again.", invocation)
  }

  private static func show<Change>(
    _ pages: ChangeFeed<Change>, _ json: (Change) -> Dynamic, remedy: String, _ invocation: Invocation
  ) async throws -> Int32 {
    do {
      for try await page in pages { try await show(page, json, invocation) }
    } catch let error as HistoryGone {
      throw CommandFailure("Changes were missed: \(error). \(remedy)", code: 2)
    } catch is CancellationError {
      return 0
    }
    return 0
  }

  private static func show<Change>(_ page: KVPage<Change>, _ json: (Change) -> Dynamic, _ invocation: Invocation)
    async throws
  {
    let shown = page.elements.map(json)
    if invocation.arguments.isEmpty { return invocation.console.write(.out, shown.flatMap { ($0.json + "\n").utf8 }) }
    try await runHandler(
      with: Array(Dynamic.array(shown).json.utf8), index: page.index, history: page.history, invocation)
  }

  private static func runHandler(with json: [UInt8], index: UInt64, history: String? = nil, _ invocation: Invocation)
    async throws
  {
    let handler = ChildProcess(
      words: invocation.arguments, shell: invocation[shell] ? invocation.environment.shell : nil,
      environment: ["CONSUL_INDEX": String(index), "CONSUL_HISTORY": history].compactMapValues(\.self))
    let outcome = await handler.run(input: .bytes(json + [UInt8(ascii: "\n")]))
    try Task.checkCancellation()
    if let errorMessage = outcome.errorMessage { throw CommandFailure("Error executing handler: \(errorMessage)") }
  }

  private static func pretty(_ json: [UInt8]) -> String {
    String(wire: json.withUnsafeBytes { prettyJSON($0) }).trimmed
  }
}
