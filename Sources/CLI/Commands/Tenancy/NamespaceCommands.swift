import ConsulClient
import Model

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
  private static let showsIndexes = TenantCommands.showsIndexes
  private static let showsIndexesOfRead = TenantCommands.showsIndexesOfRead

  private static var contents: [AnyFlag] {
    [
      name.any, description.any, meta.any, policyIDs.any, policyNames.any, roleIDs.any, roleNames.any,
      showsIndexes.any,
      ReportFormat.flag.any, ClientFlags.partition.any,
    ] + TenantCommands.budgetFlags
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
      let name = try TenantCommands.required(Self.name, invocation)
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
      let old = try await existing(TenantCommands.required(Self.name, invocation), invocation)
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
      let namespace: Namespace = try await TenantCommands.record("namespace", invocation)
      return try await store(namespace, invocation, showsIndexes: invocation[showsIndexesOfRead])
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul namespace read [options] NAME", about: "Shows a namespace, what it holds and its budget.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let namespace = try await existing(TenantCommands.argument(invocation, "the name of a namespace"), invocation)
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
      let name = try TenantCommands.argument(invocation, "the name of a namespace")
      try await call("Error deleting namespace \(name.goQuoted)", invocation) { try await $0.delete(name) }
      invocation.console.out("Deleted namespace \(name.goQuoted)")
      return 0
    }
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
    namespace.budget = TenantCommands.budget(invocation, changing: old.budget)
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
    return try await TenantCommands.call("namespace", failure) { try await request(client.namespaces) }
  }
}
