import ConsulClient
import Model
import ProconsulHCL

/// `consul namespace …`
enum NamespaceCommands {
  static let group = CommandGroup(
    usage: "Usage: consul namespace <subcommand> [options] [args]",
    about: """
      Manages namespaces, in which teams have their own services, keys, tokens and config entries. Agents need
      tenancy.enabled for them.

          $ consul namespace create -name team-a -max-keys 10000
          $ consul namespace read team-a
          $ consul namespace delete team-a
      """,
    entries: [
      .command("create", "Creates a namespace") { create },
      .command("delete", "Deletes a namespace with all that it holds") { delete },
      .command("list", "Lists the namespaces") { list },
      .command("read", "Shows a namespace and what it holds") { read },
      .command("update", "Updates a namespace") { update },
      .command("write", "Creates or replaces a namespace from a file") { write },
    ])

  private static let name = Flag.string("name", "Name of the namespace (required).")
  private static let description = Flag.optional("description", placeholder: "string", "Description of the namespace.")
  private static let meta = Flag<[String: String]>.map("meta", "Metadata; may be given several times.")
  private static let policyIDs = Flag.strings(
    "default-policy-id", "Id of a policy of the default namespace that all tokens get; may be given several times.")
  private static let policyNames = Flag.strings("default-policy-name", "The same by name.")
  private static let roleIDs = Flag.strings(
    "default-role-id", "Id of a role of the default namespace that all tokens get; may be given several times.")
  private static let roleNames = Flag.strings("default-role-name", "The same by name.")
  private static let mergesDefaults = Flag.bool(
    "merge-acls", "Add the default policies and roles to those that it has.")
  private static let mergesMeta = Flag.bool("merge-meta", "Add the metadata to what it has.")
  private static let showsIndexes = Flag.bool("show-meta", "Also show the indexes.")
  private static let showsIndexesOfRead = Flag.bool("meta", "Also show the indexes.")
  private static let writeRate = Flag<Int>.int("max-writes-per-second", "Budget: writes per second; 0 for no limit.")
  private static var limits: [(flag: Flag<Int>, path: WritableKeyPath<NamespaceUsage, Int>)] {
    NamespaceUsage.counts.map {
      (Flag<Int>.int("max-\($0.name)", "Budget: \($0.name) that it may hold; 0 for no limit."), $0.path)
    }
  }

  private static var contents: [AnyFlag] {
    [
      name.any, description.any, meta.any, policyIDs.any, policyNames.any, roleIDs.any, roleNames.any, writeRate.any,
      showsIndexes.any,
      ReportFormat.flag.any, ClientFlags.partition.any,
    ] + limits.map(\.flag.any)
  }

  private static let output = [ReportFormat.flag.any, showsIndexesOfRead.any, ClientFlags.partition.any]

  static var create: Command {
    Command(
      usage: "Usage: consul namespace create -name NAME [options]",
      about: """
        Creates a namespace. With ACLs it gets the policy namespace-management, for its administrators.

            $ consul namespace create -name team-a -description "Team A" -default-policy-name read-services
        """,
      clientFlags: ClientFlags.query, flags: contents
    ) { invocation in
      let name = try requiredName(invocation)
      guard try await find(name, invocation) == nil else {
        throw CommandFailure("Namespace \(name.goQuoted) exists already: change it with \"consul namespace update\"")
      }
      return try await store(
        applying(invocation, to: Namespace(name: name)), invocation, showsIndexes: invocation[showsIndexes])
    }
  }

  static var update: Command {
    Command(
      usage: "Usage: consul namespace update -name NAME [options]",
      about: "Updates a namespace. What no flag is given for keeps its value.",
      clientFlags: ClientFlags.query, flags: contents + [mergesDefaults.any, mergesMeta.any]
    ) { invocation in
      let old = try await existing(requiredName(invocation), invocation)
      return try await store(applying(invocation, to: old), invocation, showsIndexes: invocation[showsIndexes])
    }
  }

  static var write: Command {
    Command(
      usage: "Usage: consul namespace write [options] FILE",
      about: """
        Creates or replaces the namespace in an HCL or JSON file. - reads standard input. A file without a Budget keeps the one
        in force.

            $ consul namespace write team-a.hcl
        """,
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let path = try argument(invocation, "the file with the namespace, or - for standard input")
      let namespace = try await explaining("Failed to read the namespace") {
        let document = try HCL.parse(invocation.text(of: path == "-" ? path : "@" + path))
        var context = DecodingContext(.configuration, refusesUnknown: true)
        context.acceptsOptInFields = true
        return try Namespace(from: document.plain, context)
      }
      return try await store(namespace, invocation, showsIndexes: invocation[showsIndexesOfRead])
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul namespace read [options] NAME", about: "Shows a namespace, what it holds and its budget.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let namespace = try await existing(argument(invocation, "the name of a namespace"), invocation)
      try ACLFormat(invocation).print(
        ACLFormat.json(namespace), NamespaceFormat.text(namespace, showsIndexes: invocation[showsIndexesOfRead]),
        invocation.console)
      return 0
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul namespace list [options]",
      about: "Lists the namespaces in which the token has any permission.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let format = try ACLFormat(invocation)
      let all = try await call("Error listing the namespaces", invocation) {
        try await $0.list(invocation.queryOptions).value
      }
      format.print(
        ACLFormat.json(all), NamespaceFormat.text(all, showsIndexes: invocation[showsIndexesOfRead]), invocation.console
      )
      return 0
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul namespace delete [options] NAME",
      about: """
        Deletes a namespace with its services, keys, sessions, tokens and config entries. Its tokens stop working at once, and
        the servers remove the rest in the background.
        """,
      clientFlags: ClientFlags.query, flags: [ClientFlags.partition.any]
    ) { invocation in
      let name = try argument(invocation, "the name of a namespace")
      try await call("Error deleting namespace \(name.goQuoted)", invocation) { try await $0.delete(name) }
      invocation.console.out("Deleted namespace \(name.goQuoted)")
      return 0
    }
  }

  private static func requiredName(_ invocation: Invocation) throws -> String {
    if invocation[name].isEmpty { throw CommandFailure("Missing -name", showsHelp: true) }
    return invocation[name]
  }

  private static func argument(_ invocation: Invocation, _ meaning: String) throws -> String {
    guard invocation.arguments.count == 1, let word = invocation.arguments.first else {
      throw CommandFailure("Expected one argument: \(meaning)")
    }
    return word
  }

  private static func applying(_ invocation: Invocation, to old: Namespace) -> Namespace {
    var namespace = old
    namespace.description = invocation[description] ?? old.description
    if !invocation[meta].isEmpty, !invocation[mergesMeta] { namespace.meta = StringMap() }
    for (key, value) in invocation[meta] { namespace.meta[key] = value }
    func links(_ ids: Flag<[String]>, _ names: Flag<[String]>) -> [ACLLink] {
      invocation[ids].map { ACLLink(id: $0) } + invocation[names].map { ACLLink(id: "", name: $0) }
    }
    let policies = links(policyIDs, policyNames)
    let roles = links(roleIDs, roleNames)
    if !(policies + roles).isEmpty, !invocation[mergesDefaults] { namespace.defaults = Namespace.Defaults() }
    namespace.defaults.policies += policies
    namespace.defaults.roles += roles
    var budget = old.budget ?? NamespaceBudget()
    for (flag, path) in limits where invocation.values.has(flag) { budget.limits[keyPath: path] = invocation[flag] }
    if invocation.values.has(writeRate) { budget.writesPerSecond = invocation[writeRate] }
    namespace.budget = budget == old.budget ?? NamespaceBudget() ? nil : budget
    return namespace
  }

  private static func store(_ namespace: Namespace, _ invocation: Invocation, showsIndexes: Bool) async throws -> Int32
  {
    let format = try ACLFormat(invocation)
    let stored = try await call("Error writing namespace \(namespace.name.goQuoted)", invocation) {
      try await $0.write(namespace)
    }
    format.print(ACLFormat.json(stored), NamespaceFormat.text(stored, showsIndexes: showsIndexes), invocation.console)
    return 0
  }

  private static func find(_ name: String, _ invocation: Invocation) async throws -> Namespace? {
    try await call("Error reading namespace \(name.goQuoted)", invocation) {
      try await $0.read(name, invocation.queryOptions)
    }
  }

  private static func existing(_ name: String, _ invocation: Invocation) async throws -> Namespace {
    guard let namespace = try await find(name, invocation) else {
      throw CommandFailure("There is no namespace \(name.goQuoted), or the token has no permission in it")
    }
    return namespace
  }

  private static func call<Value>(
    _ failure: String, _ invocation: Invocation, _ request: (NamespacesEndpoint) async throws -> Value
  ) async throws -> Value {
    let client = try invocation.client()
    do {
      return try await request(client.namespaces)
    } catch ClientError.unexpectedStatus(404, _) {
      // Scripts recognise Consul's community edition by the usage and this status.
      throw CommandFailure(
        """
        Usage: consul namespace <subcommand> [options]

        \(failure): the agent has no namespaces. Set tenancy.enabled on all agents, the servers first
        """, code: 127)
    } catch {
      return try await explaining(failure) { throw error }
    }
  }
}
