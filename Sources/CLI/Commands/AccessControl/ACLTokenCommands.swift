import ConsulClient
import Model

/// `consul acl token …`
enum ACLTokenCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl token <subcommand> [options] [args]",
    about: """
      Manages tokens and their permissions.

          $ consul acl token create -description "reads keys" -policy-name kv-read
          $ consul acl token read -self
          $ consul acl token list
      """,
    entries: [
      .command("clone", "Clones a token") { clone },
      .command("create", "Creates a token") { create },
      .command("delete", "Deletes a token") { delete },
      .command("disable", "Disables a token without deleting it") { switching(isDisabled: true) },
      .command("enable", "Enables a disabled token") { switching(isDisabled: false) },
      .command("least-policy", "Prints the least-privilege policy for a recorded token") {
        TokenUsageCommands.leastPolicy
      },
      .command("list", "Lists the tokens") { list },
      .command("read", "Shows a token") { read },
      .command("record", "Records the permissions that a token uses") { TokenUsageCommands.record },
      .command("update", "Updates a token") { update },
    ])

  static let accessor = Flag.string(
    "accessor-id", "Accessor id of the token, a unique prefix of it, or anonymous.")
  private static let oldID = Flag.string("id", "Deprecated: use -accessor-id.")
  private static let ownAccessor = Flag.string("accessor", "Accessor id for the token; random by default.")
  private static let secret = Flag.string("secret", "Secret id for the token; random by default.")
  private static let description = Flag.optional("description", placeholder: "string", "Description of the token.")
  private static let local = Flag.bool("local", "Create a local token, valid only in this datacenter.")
  private static let expiresTTL = Flag.duration("expires-ttl", "Lifetime of the token.")
  private static let isSelf = Flag.bool("self", "Show the token that this command runs with.")
  private static let expanded = Flag.bool("expanded", "Show the full content of all policies and roles of the token.")
  private static let contents =
    [
      description.any, ACLFlags.policyID.any, ACLFlags.policyName.any, ACLFlags.roleID.any, ACLFlags.roleName.any,
    ] + ACLFlags.identities

  private static func show(_ token: ACLToken, _ invocation: Invocation) throws {
    try ACLFormat(invocation).print(
      ACLFormat.json(token), ACLFormat.text(token, showsMeta: invocation[ACLFormat.meta]), invocation.console)
  }

  /// The accessor id from the flags; "" if not given.
  private static func accessorWord(_ invocation: Invocation, warning: String) -> String {
    if !invocation[accessor].isEmpty { return invocation[accessor] }
    if !invocation[oldID].isEmpty { invocation.console.err(warning) }
    return invocation[oldID]
  }

  private static let hint = "-id is deprecated: use -accessor-id"

  /// The full accessor id of the token that the flags select, with a prefix expanded.
  static func accessorID(_ invocation: Invocation) async throws -> String {
    let word = accessorWord(invocation, warning: hint)
    guard !word.isEmpty else {
      throw CommandFailure("Missing -accessor-id: \"consul acl token list\" shows the accessor ids")
    }
    return try await explaining("Error determining token ID") { try await ACLLookup.accessor(word, invocation) }
  }

  // MARK: create

  static var create: Command {
    Command(
      usage: "Usage: consul acl token create [options]",
      about: """
        Creates a token.

            $ consul acl token create -description "reads keys" -policy-name kv-read
            $ consul acl token create -service-identity web -expires-ttl 8h
        """,
      clientFlags: ClientFlags.query,
      flags: ACLFlags.output + contents + [ownAccessor.any, secret.any, local.any, expiresTTL.any]
    ) { invocation in
      var token = ACLToken()
      token.description = invocation[description] ?? ""
      token.local = invocation[local]
      token.accessorID = invocation[ownAccessor]
      token.secretID = Secret(invocation[secret])
      token.expirationTTL = invocation[expiresTTL]
      token.serviceIdentities = try ACLFlags.services(invocation[ACLFlags.serviceIdentity])
      token.nodeIdentities = try ACLFlags.nodes(invocation[ACLFlags.nodeIdentity])
      token.templatedPolicies = try ACLFlags.templates(invocation)
      token.policies = try await ACLFlags.policies(
        invocation, invocation[ACLFlags.policyID], invocation[ACLFlags.policyName])
      token.roles = try await ACLFlags.roles(invocation, invocation[ACLFlags.roleID], invocation[ACLFlags.roleName])
      guard grantsPermissions(token) else {
        throw CommandFailure(
          "The token would grant nothing: add a policy (-policy-name, -policy-id), a role (-role-name, "
            + "-role-id), an identity (-service-identity, -node-identity) or a template (-templated-policy, "
            + "-templated-policy-file)")
      }
      let made = try await invocation.withClient("Failed to create new token") { [token] in
        try await $0.acl.create(token)
      }
      try show(made, invocation)
      return 0
    }
  }

  private static func grantsPermissions(_ token: ACLToken) -> Bool {
    !(token.policies.isEmpty && token.roles.isEmpty && token.serviceIdentities.isEmpty && token.nodeIdentities.isEmpty
      && token.templatedPolicies.isEmpty)
  }

  static var clone: Command {
    Command(
      usage: "Usage: consul acl token clone [options]",
      about: "Creates a copy of a token, with the same permissions and a new secret.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [accessor.any, oldID.any, description.any]
    ) { invocation in
      let id = try await accessorID(invocation)
      let text = invocation[description] ?? ""
      let copy = try await invocation.withClient("Error cloning token") {
        try await $0.acl.clone(accessor: id, description: text)
      }
      try show(copy, invocation)
      return 0
    }
  }

  // MARK: read

  static var read: Command {
    Command(
      usage: "Usage: consul acl token read [options] -accessor-id TOKEN", about: "Shows a token.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [accessor.any, oldID.any, isSelf.any, expanded.any]
    ) { invocation in
      let client = try invocation.client()
      if invocation[isSelf] {
        if invocation[expanded] {
          throw CommandFailure(
            "-expanded does not work with -self: look up the accessor id with -self alone, then pass it as -accessor-id"
          )
        }
        let token = try await explaining("Error reading token") {
          try await client.acl.ownToken(invocation.queryOptions)
        }
        try show(token, invocation)
        return 0
      }
      let id = try await accessorID(invocation)
      let failure = "Error reading token \(id.goQuoted)"
      if invocation[expanded] {
        let json = try await explaining(failure) {
          try await client.acl.expandedToken(accessor: id, invocation.queryOptions)
        }
        try showExpanded(json, invocation)
        return 0
      }
      let token = try await explaining(failure) { try await client.acl.token(accessor: id, invocation.queryOptions) }
      try show(token, invocation)
      return 0
    }
  }

  private static func showExpanded(_ json: Dynamic, _ invocation: Invocation) throws {
    let text = try ExpandedTokenText(json)
    var shown = json.object ?? DynamicObject()
    if let policies = shown["ExpandedPolicies"]?.array {
      shown["ExpandedPolicies"] = .array(
        policies.map { policy in
          guard var object = policy.object, object["Datacenters"] == nil else { return policy }
          object["Datacenters"] = .null
          return .object(object)
        })
    }
    try ACLFormat(invocation).print(
      .object(shown), text.text(showsMeta: invocation[ACLFormat.meta]), invocation.console)
  }

  static var list: Command {
    Command(
      usage: "Usage: consul acl token list [options]",
      about: """
        Lists the tokens.

        To find tokens that are no longer needed, pass -last-use or -unused-for. The output is then a table that shows
        when each token was last used, and through which agent.

            $ consul acl token list -unused-for=30d
        """, clientFlags: ClientFlags.query, flags: ACLFlags.output + TokenUseTable.flags
    ) { invocation in
      let format = try ACLFormat(invocation)
      let tokens = try await invocation.withClient("Failed to retrieve the token list") {
        try await $0.acl.tokens(invocation.queryOptions)
      }
      if let table = try await TokenUseTable(of: tokens, invocation) {
        format.print(table.json, table.text, invocation.console)
        return 0
      }
      format.print(
        ACLFormat.json(tokens), ACLFormat.text(tokens, showsMeta: invocation[ACLFormat.meta]), invocation.console)
      return 0
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul acl token delete [options] -accessor-id TOKEN", about: "Deletes a token.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [accessor.any, oldID.any, LockoutFlag.flag.any]
    ) { invocation in
      let id = try await accessorID(invocation)
      try await LockoutFlag.change("Error deleting token \(id.goQuoted)", invocation) { try await $0.deleteToken(id) }
      invocation.console.out("Token \(id.goQuoted) deleted successfully")
      return 0
    }
  }

  private static func switching(isDisabled: Bool) -> Command {
    let verb = isDisabled ? "disable" : "enable"
    return Command(
      usage: "Usage: consul acl token \(verb) [options] -accessor-id TOKEN",
      about: isDisabled
        ? "Disables a token. Until you enable it again, agents reject it as if it did not exist."
        : "Enables a disabled token.",
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [accessor.any] + (isDisabled ? [LockoutFlag.flag.any] : [])
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let id = try await accessorID(invocation)
      var token = try await invocation.withClient("Error reading token \(id.goQuoted)") {
        try await $0.acl.token(accessor: id)
      }
      token.disabled = isDisabled
      let changed = try await LockoutFlag.change("Failed to \(verb) token \(id)", invocation) { [token] in
        try await $0.update(token)
      }
      guard changed.isDisabled == isDisabled else {
        throw CommandFailure("Failed to \(verb) token \(id): the servers run Consul, which cannot disable tokens")
      }
      invocation.console.out("Token \(id.goQuoted) \(verb)d")
      return 0
    }
  }

  // MARK: update

  private static let appendPolicyID = Flag.strings("append-policy-id", "Id of a policy to add.")
  private static let appendPolicyName = Flag.strings("append-policy-name", "Name of a policy to add.")
  private static let appendRoleID = Flag.strings("append-role-id", "Id of a role to add.")
  private static let appendRoleName = Flag.strings("append-role-name", "Name of a role to add.")
  private static let appendService = Flag.strings("append-service-identity", "Service identity to add.")
  private static let appendNode = Flag.strings("append-node-identity", "Node identity to add.")
  private static let noMerge = ["policies", "roles", "service-identities", "node-identities"].map {
    Flag.bool("merge-\($0)", "Deprecated: use the -append-… flags.")
  }

  static var update: Command {
    Command(
      usage: "Usage: consul acl token update [options]",
      about: """
        Updates a token.

            $ consul acl token update -accessor-id 986193 -description "reads all keys" -append-policy-name kv-read

        Policies and roles that you pass replace the existing ones. Service and node identities are always replaced,
        even if you pass none. To add to what the token already has, use the -append flags.
        """,
      clientFlags: ClientFlags.query,
      flags: ACLFlags.output + contents + noMerge.map(\.any) + TemplateChange.flags + [
        accessor.any, oldID.any, appendPolicyID.any, appendPolicyName.any, appendRoleID.any, appendRoleName.any,
        appendService.any, appendNode.any, LockoutFlag.flag.any,
      ]
    ) { invocation in
      try refuseReplacingWhileAppending(invocation)
      let id = try await accessorID(invocation)
      var token = try await invocation.withClient("Error when retrieving current token") {
        try await $0.acl.token(accessor: id)
      }
      if let description = invocation[description] { token.description = description }
      try await change(&token, invocation)
      let changed = try await LockoutFlag.change("Failed to update token \(id)", invocation) { [token] in
        try await $0.update(token)
      }
      try show(changed, invocation)
      return 0
    }
  }

  private static func refuseReplacingWhileAppending(_ invocation: Invocation) throws(CommandFailure) {
    let groups = [
      ([ACLFlags.policyID, ACLFlags.policyName], [appendPolicyID, appendPolicyName]),
      ([ACLFlags.roleID, ACLFlags.roleName], [appendRoleID, appendRoleName]),
      ([ACLFlags.serviceIdentity], [appendService]), ([ACLFlags.nodeIdentity], [appendNode]),
    ]
    for (replacing, appending) in groups {
      guard let one = replacing.first(where: invocation.values.has),
        let other = appending.first(where: invocation.values.has)
      else { continue }
      throw CommandFailure(
        "-\(one.name) replaces what the token has, and -\(other.name) adds to it: pass only one of them")
    }
  }

  private static func change(_ token: inout ACLToken, _ invocation: Invocation) async throws {
    let policies = try await ACLFlags.policies(
      invocation, invocation[ACLFlags.policyID], invocation[ACLFlags.policyName])
    if !policies.isEmpty { token.policies = (invocation[noMerge[0]] ? token.policies : []) + policies }
    token.policies += try await ACLFlags.policies(invocation, invocation[appendPolicyID], invocation[appendPolicyName])
    let roles = try await ACLFlags.roles(invocation, invocation[ACLFlags.roleID], invocation[ACLFlags.roleName])
    if !roles.isEmpty { token.roles = (invocation[noMerge[1]] ? token.roles : []) + roles }
    token.roles += try await ACLFlags.roles(invocation, invocation[appendRoleID], invocation[appendRoleName])
    let services = try ACLFlags.services(invocation[appendService])
    let keepsServices = invocation[noMerge[2]] || !services.isEmpty
    token.serviceIdentities =
      (keepsServices ? token.serviceIdentities : []) + services
      + (try ACLFlags.services(invocation[ACLFlags.serviceIdentity]))
    let nodes = try ACLFlags.nodes(invocation[appendNode])
    let keepsNodes = invocation[noMerge[3]] || !nodes.isEmpty
    token.nodeIdentities =
      (keepsNodes ? token.nodeIdentities : []) + nodes + (try ACLFlags.nodes(invocation[ACLFlags.nodeIdentity]))
    let templates = try ACLFlags.templates(invocation)
    if !templates.isEmpty { token.templatedPolicies = templates }
    try TemplateChange(invocation).apply(to: &token.templatedPolicies)
  }
}
