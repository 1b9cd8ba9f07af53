import ConsulClient
import Model
import ProconsulHCL

/// The parts in which the commands for namespaces and for partitions differ.
protocol ManagedTenant: TenantRecord {
  /// What is deleted together with the tenant, as a phrase for the help text.
  static var contents: String { get }
  /// The flags that select the tenant's parent, such as `-partition` for a namespace.
  static var placeFlags: [AnyFlag] { get }
  /// The flags for the fields that only this kind of tenant has.
  static var recordFlags: [AnyFlag] { get }
  static var updateFlags: [AnyFlag] { get }
  mutating func apply(_ invocation: Invocation)
  /// The output lines for the fields that only this kind of tenant has.
  var ownDetails: [String] { get }
}

/// The subcommands of `consul namespace` and `consul partition`.
enum TenantCommands<Value: ManagedTenant> {
  static var entries: [CommandTree.Entry] {
    [
      .command("create", "Creates a \(kind)") { create },
      .command("delete", "Deletes a \(kind) and everything in it") { delete },
      .command("list", "Lists the \(kind)s") { list },
      .command("read", "Shows a \(kind) and its usage") { read },
      .command("restore", "Restores a \(kind) from a snapshot") { restore },
      .command("update", "Updates a \(kind)") { update },
      .command("write", "Creates or replaces a \(kind) from a file") { write },
    ]
  }

  private static var kind: String { Value.kind }
  private static var name: Flag<String> { .string("name", "Name of the \(kind) (required).") }
  private static var description: Flag<String?> {
    .optional("description", placeholder: "string", "Description of the \(kind).")
  }
  private static var showsIndexes: Flag<Bool> { .bool("show-meta", "Also show the create and modify indexes.") }
  /// A second name for `-show-meta`. `create` and `update` do not have it, because their `-meta` sets metadata.
  private static var showsIndexesOfRead: Flag<Bool> { .bool("meta", "Also show the create and modify indexes.") }

  private static var limits: [(flag: Flag<Int>, path: WritableKeyPath<NamespaceBudget, Int>)] {
    let held: WritableKeyPath<NamespaceBudget, NamespaceUsage> = \.limits
    let counts = NamespaceUsage.counts.map { name, path -> (Flag<Int>, WritableKeyPath<NamespaceBudget, Int>) in
      (
        Flag<Int>.int("max-" + name.replacing(" ", with: "-"), "Quota: maximum number of \(name); 0 for no limit."),
        held.appending(path: path)
      )
    }
    return counts + [
      (.int("max-writes-per-second", "Quota: maximum number of writes per second; 0 for no limit."), \.writesPerSecond)
    ]
  }

  private static var common: [AnyFlag] { [showsIndexes.any, ReportFormat.flag.any] + Value.placeFlags }
  private static var output: [AnyFlag] { common + [showsIndexesOfRead.any] }
  private static var fields: [AnyFlag] {
    common + [name.any, description.any] + Value.recordFlags + limits.map(\.flag.any)
  }

  private static var create: Command {
    Command(
      usage: "Usage: consul \(kind) create -name NAME [options]",
      about: "Creates a \(kind). If ACLs are enabled, it gets the policy \(kind)-management for its administrators.",
      clientFlags: ClientFlags.query, flags: fields
    ) { invocation in
      let name = try requiredName(invocation)
      guard try await find(name, invocation) == nil else {
        throw CommandFailure("The \(kind) \(name.goQuoted) already exists: change it with \"consul \(kind) update\"")
      }
      return try await store(
        applying(invocation, to: Value(name: name)), invocation, showsIndexes: invocation[showsIndexes])
    }
  }

  private static var update: Command {
    Command(
      usage: "Usage: consul \(kind) update -name NAME [options]",
      about: "Updates a \(kind). Fields that you pass no flag for keep their value.",
      clientFlags: ClientFlags.query, flags: fields + Value.updateFlags
    ) { invocation in
      let old = try await existing(requiredName(invocation), invocation)
      return try await store(applying(invocation, to: old), invocation, showsIndexes: invocation[showsIndexes])
    }
  }

  private static var write: Command {
    Command(
      usage: "Usage: consul \(kind) write [options] FILE",
      about: """
        Creates or replaces a \(kind) from an HCL or JSON file. To read standard input, pass - as FILE.

        If the file has no Budget block, the \(kind) keeps its current quota.
        """,
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let path = try argument(invocation, "the file with the \(kind), or - for standard input")
      let (record, document) = try await explaining("Failed to read the \(kind)") {
        let document = try HCL.parse(invocation.text(of: path == "-" ? path : "@" + path))
        try document.requireSingleRecord()
        var context = DecodingContext(.configuration, refusesUnknown: true)
        context.acceptsOptInFields = true
        return (try Value(from: document.plain, context), document.plain)
      }
      return try await store(
        record, invocation.within(file: NamedScope(membersOf: document)), showsIndexes: asksForIndexes(invocation))
    }
  }

  private static var read: Command {
    Command(
      usage: "Usage: consul \(kind) read [options] NAME", about: "Shows a \(kind) with its usage and its quota.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let found = try await existing(argument(invocation, "the name of a \(kind)"), invocation)
      try ACLFormat(invocation).print(
        ACLFormat.json(found), found.text(showsIndexes: asksForIndexes(invocation)), invocation.console)
      return 0
    }
  }

  private static var list: Command {
    Command(
      usage: "Usage: consul \(kind) list [options]", about: "Lists the \(kind)s in which the token has any permission.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let format = try ACLFormat(invocation)
      let all = try await call("Error listing the \(kind)s", invocation) {
        try await $0.list(invocation.queryOptions).value
      }
      format.print(
        ACLFormat.json(all), Value.text(of: all, showsIndexes: asksForIndexes(invocation)), invocation.console)
      return 0
    }
  }

  private static var delete: Command {
    Command(
      usage: "Usage: consul \(kind) delete [options] NAME",
      about: """
        Deletes a \(kind) with its \(Value.contents).

        Its tokens stop working immediately. The servers remove everything else in the background.
        """,
      clientFlags: ClientFlags.query, flags: Value.placeFlags
    ) { invocation in
      let name = try argument(invocation, "the name of a \(kind)")
      let existed = try await find(name, invocation) != nil
      try await call("Error deleting \(kind) \(name.goQuoted)", invocation) { try await $0.delete(name) }
      invocation.console.out("Deleted \(kind) \(name.goQuoted)")
      if !existed { invocation.console.warn("There was no \(kind) \(name.goQuoted) here") }
      return 0
    }
  }

  private static var restore: Command {
    Command(
      usage: "Usage: consul \(kind) restore [options] NAME FILE",
      about: """
        Restores one \(kind) from a snapshot file, without changing any other \(kind).

            $ consul \(kind) restore team-a backup.snap

        The command adds the missing keys, tokens, policies, roles, auth methods, config entries, and external nodes
        and services. It never replaces anything, so you can safely run it again.

        It does not restore sessions, keys that belong to a session, keys with a TTL, disabled tokens, tokens from
        logins, peerings, or anything that agents had registered.

        If you have several datacenters, run the command in the primary datacenter first. Then run it in each other
        datacenter, with that datacenter's own snapshot.
        """,
      clientFlags: ClientFlags.query, flags: Value.placeFlags + [AgeFlags.identityFile.any]
    ) { invocation in
      guard invocation.arguments.count == 2 else {
        throw CommandFailure("Expected two arguments: the name of a \(kind), and a snapshot file")
      }
      let name = invocation.arguments[0]
      guard let here = try await invocation.resolvedScope() else {
        throw CommandFailure("The agent has no \(kind)s: set tenancy.enabled")
      }
      let file = SnapshotFile(invocation.arguments[1], try AgeFlags.keys(invocation).decryptor())
      let restore = try await TenantRestore(from: file, invocation)
      try await restore.requireSameDatacenter()
      if Value.self == Partition.self {
        try await restore.add(partition: name)
      } else {
        try await restore.add(namespace: here.with(namespace: name))
      }
      return restore.report(of: "\(kind) \(name.goQuoted)")
    }
  }

  private static func asksForIndexes(_ invocation: Invocation) -> Bool {
    invocation[showsIndexes] || invocation[showsIndexesOfRead]
  }

  private static func requiredName(_ invocation: Invocation) throws -> String {
    if invocation[name].isEmpty { throw CommandFailure("Missing -name", showsHelp: true) }
    return invocation[name]
  }

  static func argument(_ invocation: Invocation, _ meaning: String) throws -> String {
    guard invocation.arguments.count == 1, let word = invocation.arguments.first else {
      throw CommandFailure("Expected one argument: \(meaning)")
    }
    return word
  }

  private static func applying(_ invocation: Invocation, to old: Value) -> Value {
    var new = old
    new.description = invocation[description] ?? old.description
    var budget = old.budget ?? NamespaceBudget()
    for (flag, path) in limits where invocation.values.has(flag) { budget[keyPath: path] = invocation[flag] }
    new.budget = budget == old.budget ?? NamespaceBudget() ? nil : budget
    new.apply(invocation)
    return new
  }

  private static func store(_ record: Value, _ invocation: Invocation, showsIndexes: Bool) async throws -> Int32 {
    // Parse the format first, so that an invalid format fails before the write.
    let format = try ACLFormat(invocation)
    let stored = try await call("Error writing \(kind) \(record.name.goQuoted)", invocation) {
      try await $0.write(record)
    }
    format.print(ACLFormat.json(stored), stored.text(showsIndexes: showsIndexes), invocation.console)
    return 0
  }

  private static func find(_ name: String, _ invocation: Invocation) async throws -> Value? {
    try await call("Error reading \(kind) \(name.goQuoted)", invocation) {
      try await $0.read(name, invocation.queryOptions)
    }
  }

  private static func existing(_ name: String, _ invocation: Invocation) async throws -> Value {
    guard let found = try await find(name, invocation) else {
      throw CommandFailure("There is no \(kind) \(name.goQuoted), or the token has no permission in it")
    }
    return found
  }

  private static func call<Reply>(
    _ failure: String, _ invocation: Invocation, _ request: (TenantsEndpoint<Value>) async throws -> Reply
  ) async throws -> Reply {
    let endpoint = TenantsEndpoint<Value>(client: try invocation.client())
    return try await explaining(failure) {
      try await request(endpoint)
    } unless: { error in
      guard case ClientError.unexpectedStatus(404, _) = error else { return nil }
      // Scripts recognise Consul's community edition by the usage and this status.
      return CommandFailure(
        """
        Usage: consul \(kind) <subcommand> [options]

        \(failure): the agent has no \(kind)s. Set tenancy.enabled on all agents, the servers first
        """, code: 127)
    }
  }
}
