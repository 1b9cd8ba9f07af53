import ConsulClient
import Model

/// `consul acl policy …`
enum ACLPolicyCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl policy <subcommand> [options] [args]",
    about: """
      Manages policies: named sets of rules, which are assigned to tokens and roles.

          $ consul acl policy create -name web -rules @web.hcl
          $ consul acl policy read -name web
          $ consul acl policy list
      """,
    entries: [
      .command("create", "Creates a policy") { create },
      .command("delete", "Deletes a policy") { delete },
      .command("history", "Lists the changes to policies") { history },
      .command("list", "Lists the policies") { list },
      .command("read", "Shows a policy") { read },
      .command("rollback", "Restores an earlier version of a policy, even of a deleted policy") { rollback },
      .command("update", "Updates a policy") { update },
    ])

  private static let id = Flag.string("id", "Id of the policy, or a unique prefix of it.")
  private static let name = Flag.string("name", "Name of the policy.")
  private static let description = Flag.optional("description", placeholder: "string", "Description of the policy.")
  private static let datacenter = Flag.strings(
    "valid-datacenter",
    "Datacenter in which the policy is valid; may be given several times. By default it is valid in all "
      + "datacenters.")
  private static let rules = Flag.optional(
    "rules", placeholder: "string", "Rules of the policy. @PATH reads them from a file, and - from standard input.")
  private static let template = Flag.bool(
    "template", "Create a policy template for use with -templated-policy. Its rules can contain {{.Name}}.")
  private static let noMerge = Flag.bool(
    "no-merge", "Replace the existing policy instead of merging the flags into it.")

  private static func load(_ argument: String, _ invocation: Invocation) throws -> String {
    do {
      return String(wire: try invocation.text(of: argument))
    } catch {
      throw CommandFailure("Error loading rules: Failed to read file: \(error)")
    }
  }

  private static func show(_ policy: ACLPolicy, _ invocation: Invocation) throws {
    try ACLFormat(invocation).print(
      ACLFormat.json(policy), ACLFormat.text(policy, showsMeta: invocation[ACLFormat.meta]), invocation.console)
  }

  static var create: Command {
    Command(
      usage: "Usage: consul acl policy create -name NAME [options]",
      about: """
        Creates a policy.

            $ consul acl policy create -name web -description "the web service" -rules @web.hcl
        """,
      clientFlags: ClientFlags.query,
      flags: ACLFlags.output + [name.any, description.any, datacenter.any, rules.any, template.any]
    ) { invocation in
      try invocation.require(name)
      var policy = ACLPolicy()
      policy.name = invocation[name]
      policy.isTemplate = invocation[template]
      policy.description = invocation[description] ?? ""
      policy.datacenters = invocation[datacenter]
      policy.rules = try load(invocation[rules] ?? "", invocation)
      let client = try invocation.client()
      let made = try await explaining("Failed to create new policy") { [policy] in try await client.acl.create(policy) }
      try show(made, invocation)
      for warning in await ACLWarnings.of(made.rules, client) { invocation.console.err("Warning: \(warning)") }
      return 0
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul acl policy read [options] -id POLICY", about: "Shows a policy by id or name.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [id.any, name.any]
    ) { invocation in
      let client = try invocation.client()
      if !invocation[id].isEmpty {
        let id = try await explaining("Error determining policy ID") {
          try await ACLLookup.policyID(invocation[self.id], invocation)
        }
        let policy = try await explaining("Error reading policy \"id:\(id)\"") {
          try await client.acl.policy(id: id, invocation.queryOptions)
        }
        try show(policy, invocation)
        return 0
      }
      let name = invocation[self.name]
      guard !name.isEmpty else { throw CommandFailure("Missing -id or -name") }
      let policy = try await explaining("Error reading policy \"name:\(name)\"") {
        try await client.acl.policy(name: name, invocation.queryOptions)
      }
      guard let policy else { throw CommandFailure("Error policy not found: \(name)") }
      try show(policy, invocation)
      return 0
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul acl policy list [options]", about: "Lists the policies, without their rules.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output
    ) { invocation in
      let format = try ACLFormat(invocation)
      let policies = try await invocation.withClient("Failed to retrieve the policy list") {
        try await $0.acl.policies(invocation.queryOptions)
      }
      format.print(
        ACLFormat.json(policies), ACLFormat.text(policies, showsMeta: invocation[ACLFormat.meta]), invocation.console)
      return 0
    }
  }

  /// The policy id, given directly or by name.
  private static func identify(_ invocation: Invocation) async throws -> String {
    let id = invocation[self.id]
    let name = invocation[self.name]
    if id.isEmpty, name.isEmpty { throw CommandFailure("Missing -id or -name") }
    return try await explaining("Error determining policy ID") {
      if !id.isEmpty { return try await ACLLookup.policyID(id, invocation) }
      let all = try await invocation.client().acl.policies()
      guard let found = all.first(where: { $0.name == name }) else {
        throw CommandFailure("No such policy with name: \(name)")
      }
      return found.id
    }
  }

  static var update: Command {
    Command(
      usage: "Usage: consul acl policy update [options]",
      about: """
        Updates a policy.

            $ consul acl policy update -name web -description "the web service and its workers"

        Fields that you pass no flag for keep their value, unless you pass -no-merge. To rename the policy, select it
        with -id and pass the new name as -name.
        """,
      clientFlags: ClientFlags.query,
      flags: ACLFlags.output + [
        id.any, name.any, description.any, datacenter.any, rules.any, noMerge.any, LockoutFlag.flag.any,
      ]
    ) { invocation in
      let id = try await identify(invocation)
      let given = try invocation[rules].map { try load($0, invocation) }
      let client = try invocation.client()
      var policy = ACLPolicy()
      if !invocation[noMerge] {
        policy = try await explaining("Error when retrieving current policy") { try await client.acl.policy(id: id) }
      }
      policy.id = id
      if !invocation[name].isEmpty { policy.name = invocation[name] }
      if let description = invocation[description] { policy.description = description }
      if let given { policy.rules = given }
      if !invocation[datacenter].isEmpty { policy.datacenters = invocation[datacenter] }
      let changed = try await LockoutFlag.change("Error updating policy", invocation) { [policy] in
        try await $0.update(policy)
      }
      try show(changed, invocation)
      return 0
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul acl policy delete [options] -id POLICY", about: "Deletes a policy by id or name.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [id.any, name.any]
    ) { invocation in
      let id = try await identify(invocation)
      let client = try invocation.client()
      let defaults = await NamespaceDefaults(with: id, invocation)
      try await explaining("Error deleting policy \(id.goQuoted)") {
        try await client.acl.deletePolicy(id)
      } unless: { error in
        // Consul shows only the status here, and scripts compare the line.
        guard case ClientError.unexpectedStatus(let code, _) = error else { return nil }
        return CommandFailure("Error deleting policy \(id.goQuoted): Unexpected response code: \(code) ()")
      }
      invocation.console.out("Policy \(id.goQuoted) deleted successfully")
      defaults.warnOfLoss(on: invocation.console)
      return 0
    }
  }
}
