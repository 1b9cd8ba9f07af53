import ConsulClient
import Model

/// `consul acl role …`
enum ACLRoleCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl role <subcommand> [options] [args]",
    about: """
      Manages roles: named sets of policies and identities, which are assigned to tokens.

          $ consul acl role create -name crawler -policy-name kv-read -service-identity web
          $ consul acl role list
      """,
    entries: [
      .command("create", "Creates a role") { create },
      .command("delete", "Deletes a role") { delete },
      .command("list", "Lists the roles") { list },
      .command("read", "Shows a role") { read },
      .command("update", "Updates a role") { update },
    ])

  private static let id = Flag.string("id", "Id of the role, or a unique prefix of it.")
  private static let name = Flag.string("name", "Name of the role.")
  private static let description = Flag.optional("description", placeholder: "string", "Description of the role.")
  private static let noMerge = Flag.bool(
    "no-merge", "Replace the existing role instead of merging the flags into it.")
  private static let contents =
    [description.any, ACLFlags.policyID.any, ACLFlags.policyName.any] + ACLFlags.identities

  private static func show(_ role: ACLRole, _ invocation: Invocation) throws {
    try ACLFormat(invocation).print(
      ACLFormat.json(role), ACLFormat.text(role, showsMeta: invocation[ACLFormat.meta]), invocation.console)
  }

  /// The role defined by the flags.
  private static func given(_ invocation: Invocation) async throws -> ACLRole {
    var role = ACLRole()
    role.description = invocation[description] ?? ""
    role.serviceIdentities = try ACLFlags.services(invocation[ACLFlags.serviceIdentity])
    role.nodeIdentities = try ACLFlags.nodes(invocation[ACLFlags.nodeIdentity])
    role.templatedPolicies = try ACLFlags.templates(invocation)
    role.policies = try await ACLFlags.policies(
      invocation, invocation[ACLFlags.policyID], invocation[ACLFlags.policyName])
    return role
  }

  static var create: Command {
    Command(
      usage: "Usage: consul acl role create -name NAME [options]",
      about: """
        Creates a role.

            $ consul acl role create -name crawler -policy-name kv-read -service-identity "web:dc1,dc2"
        """,
      clientFlags: ClientFlags.query, flags: ACLFlags.output + contents + [name.any]
    ) { invocation in
      try invocation.require(name)
      var role = try await given(invocation)
      role.name = invocation[name]
      if role.policies.isEmpty, role.serviceIdentities.isEmpty, role.nodeIdentities.isEmpty,
        role.templatedPolicies.isEmpty
      {
        throw CommandFailure(
          "The role would grant nothing: add a policy (-policy-name, -policy-id), an identity "
            + "(-service-identity, -node-identity) or a template (-templated-policy, -templated-policy-file)")
      }
      let made = try await invocation.withClient("Failed to create new role") { [role] in try await $0.acl.create(role)
      }
      try show(made, invocation)
      return 0
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul acl role read [options] -id ROLE", about: "Shows a role by id or name.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [id.any, name.any]
    ) { invocation in
      let id = invocation[self.id]
      let name = invocation[self.name]
      if id.isEmpty, name.isEmpty { throw CommandFailure("Missing -id or -name") }
      let client = try invocation.client()
      if !id.isEmpty {
        let full = try await explaining("Error determining role ID") { try await ACLLookup.roleID(id, invocation) }
        let role = try await explaining("Error reading role \(full.goQuoted)") {
          try await client.acl.role(id: full, invocation.queryOptions)
        }
        guard let role else { throw CommandFailure("Role not found with ID \(full.goQuoted)") }
        try show(role, invocation)
        return 0
      }
      let role = try await explaining("Error reading role \(name.goQuoted)") {
        try await client.acl.role(name: name, invocation.queryOptions)
      }
      guard let role else { throw CommandFailure("Role not found with name \(name.goQuoted)") }
      try show(role, invocation)
      return 0
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul acl role list [options]", about: "Lists the roles.", clientFlags: ClientFlags.query,
      flags: ACLFlags.output
    ) { invocation in
      let format = try ACLFormat(invocation)
      let roles = try await invocation.withClient("Failed to retrieve the role list") {
        try await $0.acl.roles(invocation.queryOptions)
      }
      format.print(
        ACLFormat.json(roles), ACLFormat.text(roles, showsMeta: invocation[ACLFormat.meta]), invocation.console)
      return 0
    }
  }

  static var update: Command {
    Command(
      usage: "Usage: consul acl role update [options]",
      about: "Updates a role. Policies and identities are added to the existing ones, unless -no-merge is given.",
      clientFlags: ClientFlags.query,
      flags: ACLFlags.output + contents + TemplateChange.flags + [id.any, name.any, noMerge.any, LockoutFlag.flag.any]
    ) { invocation in
      guard !invocation[id].isEmpty else {
        throw CommandFailure("Missing -id: pass the id of the role to update")
      }
      let id = try await explaining("Error determining role ID") {
        try await ACLLookup.roleID(invocation[self.id], invocation)
      }
      let current = try await invocation.withClient("Error when retrieving current role") {
        try await $0.acl.role(id: id)
      }
      guard let current else { throw CommandFailure("Role not found with ID \(id.goQuoted)") }
      let given = try await given(invocation)
      var role = invocation[noMerge] ? given : merged(current, given, invocation)
      try TemplateChange(invocation).apply(to: &role.templatedPolicies)
      role.id = id
      role.name = invocation[name].isEmpty ? current.name : invocation[name]
      let changed = try await LockoutFlag.change("Error updating role \(id.goQuoted)", invocation) { [role] in
        try await $0.update(role)
      }
      try show(changed, invocation)
      return 0
    }
  }

  private static func merged(_ current: ACLRole, _ given: ACLRole, _ invocation: Invocation) -> ACLRole {
    var role = current
    if let description = invocation[description] { role.description = description }
    role.policies += given.policies.filter { link in
      !current.policies.contains { $0.id == link.id || $0.name == link.name && !link.name.isEmpty }
    }
    role.serviceIdentities += given.serviceIdentities.filter { !current.serviceIdentities.contains($0) }
    role.nodeIdentities += given.nodeIdentities.filter { !current.nodeIdentities.contains($0) }
    role.templatedPolicies += given.templatedPolicies
    return role
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul acl role delete [options] -id ROLE", about: "Deletes a role by id or name.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [id.any, name.any, LockoutFlag.flag.any]
    ) { invocation in
      let given = invocation[id]
      let name = invocation[self.name]
      if given.isEmpty, name.isEmpty { throw CommandFailure("Missing -id or -name") }
      let client = try invocation.client()
      let id = try await explaining("Error determining role ID") {
        if !given.isEmpty { return try await ACLLookup.roleID(given, invocation) }
        guard let role = try await client.acl.role(name: name) else {
          throw CommandFailure("No such role with name \(name)")
        }
        return role.id
      }
      let defaults = await NamespaceDefaults(with: id, invocation)
      try await LockoutFlag.change("Error deleting role \(id.goQuoted)", invocation) { try await $0.deleteRole(id) }
      invocation.console.out("Role \(id.goQuoted) deleted successfully")
      defaults.warnOfLoss(on: invocation.console)
      return 0
    }
  }
}
