import ConsulClient
import Model

/// `consul partition …`
enum PartitionCommands {
  static let group = CommandGroup(
    usage: "Usage: consul partition <subcommand> [options] [args]",
    about: """
      Manages admin partitions, which have their own nodes, namespaces, mesh settings and administrators. Agents need
      tenancy.enabled for them.

        $ consul partition create -name east
        $ consul partition read east
        $ consul partition delete east
      """,
    entries: [
      .command("create", "Creates a partition") { create },
      .command("delete", "Deletes a partition with all that it holds") { delete },
      .command("list", "Lists the partitions") { list },
      .command("read", "Shows a partition and what it holds") { read },
      .command("update", "Updates a partition") { update },
      .command("write", "Creates or replaces a partition from a file") { write },
    ])

  private static let name = Flag.string("name", "Name of the partition (required).")
  private static let description = Flag.optional("description", placeholder: "string", "Description of the partition.")
  private static let disablesGossip = Flag.bool(
    "disable-gossip", "Let no agent join it, as for sidecars without agents.")

  private static var contents: [AnyFlag] {
    [name.any, description.any, disablesGossip.any, TenantCommands.showsIndexes.any, ReportFormat.flag.any]
      + TenantCommands.budgetFlags
  }

  private static let output = [
    ReportFormat.flag.any, TenantCommands.showsIndexes.any, TenantCommands.showsIndexesOfRead.any,
  ]

  static var create: Command {
    Command(
      usage: "Usage: consul partition create -name NAME [options]",
      about: "Creates a partition. With ACLs it gets the policy partition-management, for its administrators.",
      clientFlags: ClientFlags.query, flags: contents
    ) { invocation in
      let name = try TenantCommands.required(Self.name, invocation)
      guard try await find(name, invocation) == nil else {
        throw CommandFailure("Partition \(name.goQuoted) exists already: change it with \"consul partition update\"")
      }
      return try await store(applying(invocation, to: Partition(name: name)), invocation)
    }
  }

  static var update: Command {
    Command(
      usage: "Usage: consul partition update -name NAME [options]",
      about: "Updates a partition. What no flag is given for keeps its value.",
      clientFlags: ClientFlags.query, flags: contents
    ) { invocation in
      let old = try await existing(TenantCommands.required(name, invocation), invocation)
      return try await store(applying(invocation, to: old), invocation)
    }
  }

  static var write: Command {
    Command(
      usage: "Usage: consul partition write [options] FILE",
      about: "Creates or replaces the partition in an HCL or JSON file. - reads standard input.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      try await store(TenantCommands.record("partition", invocation), invocation)
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul partition read [options] NAME", about: "Shows a partition, what it holds and its budget.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      try show(await existing(TenantCommands.argument(invocation, "the name of a partition"), invocation), invocation)
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul partition list [options]",
      about: "Lists the partitions in which the token has any permission.",
      clientFlags: ClientFlags.query, flags: output
    ) { invocation in
      let format = try ACLFormat(invocation)
      let all = try await call("Error listing the partitions", invocation) {
        try await $0.list(invocation.queryOptions).value
      }
      format.print(
        ACLFormat.json(all), NamespaceFormat.text(all, showsIndexes: showsIndexes(invocation)), invocation.console)
      return 0
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul partition delete [options] NAME",
      about: """
        Deletes a partition with its nodes, namespaces and peerings. Its tokens stop working at once, and the servers remove the
        rest in the background.
        """, clientFlags: ClientFlags.query, flags: []
    ) { invocation in
      let name = try TenantCommands.argument(invocation, "the name of a partition")
      try await call("Error deleting partition \(name.goQuoted)", invocation) { try await $0.delete(name) }
      invocation.console.out("Deleted partition \(name.goQuoted)")
      return 0
    }
  }

  private static func showsIndexes(_ invocation: Invocation) -> Bool {
    invocation[TenantCommands.showsIndexes] || invocation[TenantCommands.showsIndexesOfRead]
  }

  private static func applying(_ invocation: Invocation, to old: Partition) -> Partition {
    var partition = old
    partition.description = invocation[description] ?? old.description
    if invocation.values.has(disablesGossip) { partition.disableGossip = invocation[disablesGossip] }
    partition.budget = TenantCommands.budget(invocation, changing: old.budget)
    return partition
  }

  private static func store(_ partition: Partition, _ invocation: Invocation) async throws -> Int32 {
    // An invalid format must not be noticed only after the write.
    _ = try ACLFormat(invocation)
    return try show(
      await call("Error writing partition \(partition.name.goQuoted)", invocation) { try await $0.write(partition) },
      invocation)
  }

  private static func show(_ partition: Partition, _ invocation: Invocation) throws -> Int32 {
    let text = NamespaceFormat.text(partition, showsIndexes: showsIndexes(invocation))
    try ACLFormat(invocation).print(ACLFormat.json(partition), text, invocation.console)
    return 0
  }

  private static func find(_ name: String, _ invocation: Invocation) async throws -> Partition? {
    try await call("Error reading partition \(name.goQuoted)", invocation) {
      try await $0.read(name, invocation.queryOptions)
    }
  }

  private static func existing(_ name: String, _ invocation: Invocation) async throws -> Partition {
    guard let partition = try await find(name, invocation) else {
      throw CommandFailure("There is no partition \(name.goQuoted), or the token has no permission in it")
    }
    return partition
  }

  private static func call<Value>(
    _ failure: String, _ invocation: Invocation, _ request: (PartitionsEndpoint) async throws -> Value
  ) async throws -> Value {
    let client = try invocation.client()
    return try await TenantCommands.call("partition", failure) { try await request(client.partitions) }
  }
}
