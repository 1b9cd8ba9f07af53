import ConsulClient
import Model

/// `consul acl binding-rule …`
enum ACLBindingRuleCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl binding-rule <subcommand> [options] [args]",
    about: """
      Manages binding rules, which map the identities of an auth method to permissions.

          $ consul acl binding-rule create -method cluster-1 -bind-type service -bind-name '${serviceaccount.name}' \\
              -selector 'serviceaccount.namespace==default'
          $ consul acl binding-rule list
      """,
    entries: [
      .command("create", "Creates a binding rule") { create },
      .command("delete", "Deletes a binding rule") { delete },
      .command("list", "Lists the binding rules") { list },
      .command("read", "Shows a binding rule") { read },
      .command("update", "Updates a binding rule") { update },
    ])

  private static let id = Flag.string("id", "Id of the binding rule, or a unique prefix of it.")
  private static let method = Flag.string("method", "Auth method of the binding rule.")
  private static let description = Flag.optional(
    "description", placeholder: "string", "Description of the binding rule.")
  private static let bindType = Flag.string(
    "bind-type", default: "service", "What to bind: service, node, role, policy or templated-policy.")
  private static let givenBindType = Flag.optional(
    "bind-type", placeholder: "string", "What to bind: service, node, role, policy or templated-policy.")
  private static let bindName = Flag.string(
    "bind-name", "Name to bind; ${…} is replaced with an attribute of the identity.")
  private static let bindVars = Flag.map(
    "bind-vars", "Variables of a templated policy, as name=VALUE; ${…} is replaced with an attribute of the identity.")
  private static let selector = Flag.optional(
    "selector", placeholder: "string", "Filter expression for identities that the rule applies to; by default all.")
  private static let noMerge = Flag.bool(
    "no-merge", "Replace the existing binding rule instead of merging the flags into it.")

  private static let contents = [description.any, bindName.any, bindVars.any, selector.any]

  private static func show(_ rule: ACLBindingRule, _ invocation: Invocation) throws {
    try ACLFormat(invocation).print(
      ACLAuthMethodFormat.json(rule), ACLAuthMethodFormat.text(rule, showsMeta: invocation[ACLFormat.meta]),
      invocation.console)
  }

  /// Nil when there are none.
  private static func variables(_ invocation: Invocation) throws -> ACLTemplatedPolicyVariables? {
    let words = invocation[bindVars]
    if words.isEmpty { return nil }
    var variables = ACLTemplatedPolicyVariables()
    for (name, value) in words where name.lowercased() == "name" { variables.name = value }
    return variables
  }

  static var create: Command {
    Command(
      usage: "Usage: consul acl binding-rule create [options]",
      about: """
        Creates a binding rule.

            $ consul acl binding-rule create -method cluster-1 -bind-type service -bind-name '${serviceaccount.name}'
        """,
      clientFlags: ClientFlags.query, flags: ACLFlags.output + contents + [method.any, bindType.any]
    ) { invocation in
      try invocation.require(method, bindType, bindName)
      var rule = ACLBindingRule()
      rule.authMethod = invocation[method]
      rule.description = invocation[description] ?? ""
      rule.bindType = invocation[bindType]
      rule.bindName = invocation[bindName]
      rule.bindVars = try variables(invocation)
      rule.selector = invocation[selector] ?? ""
      let made = try await invocation.withClient("Failed to create new binding rule") { [rule] in
        try await $0.acl.create(rule)
      }
      try show(made, invocation)
      return 0
    }
  }

  private static func find(_ id: String, _ invocation: Invocation, _ failure: String) async throws -> ACLBindingRule {
    let id = try await explaining("Error determining binding rule ID") {
      try await ACLLookup.bindingRuleID(id, invocation)
    }
    let found = try await invocation.withClient("\(failure) \(id.goQuoted)") {
      try await $0.acl.bindingRule(id, invocation.queryOptions)
    }
    guard let found else { throw CommandFailure("Binding rule not found with ID \(id.goQuoted)") }
    return found
  }

  static var read: Command {
    Command(
      usage: "Usage: consul acl binding-rule read -id ID [options]", about: "Shows a binding rule.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [id.any]
    ) { invocation in
      if invocation[id].isEmpty { throw CommandFailure("Missing -id") }
      try show(try await find(invocation[id], invocation, "Error reading binding rule"), invocation)
      return 0
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul acl binding-rule list [options]",
      about: "Lists all binding rules, or only the rules of one auth method.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [method.any]
    ) { invocation in
      let format = try ACLFormat(invocation)
      let rules = try await invocation.withClient("Failed to retrieve the binding rule list") {
        try await $0.acl.bindingRules(authMethod: invocation[method], invocation.queryOptions)
      }
      if rules.isEmpty, format == .pretty { return 0 }
      format.print(
        .array(rules.map(ACLAuthMethodFormat.json)),
        ACLAuthMethodFormat.text(rules, showsMeta: invocation[ACLFormat.meta]), invocation.console)
      return 0
    }
  }

  static var update: Command {
    Command(
      usage: "Usage: consul acl binding-rule update -id ID [options]",
      about: "Updates a binding rule. Fields that you pass no flag for keep their value, unless you pass -no-merge.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + contents + [id.any, givenBindType.any, noMerge.any]
    ) { invocation in
      if invocation[id].isEmpty {
        throw CommandFailure("Missing -id: pass the id of the binding rule to update")
      }
      var rule = try await find(invocation[id], invocation, "Error when retrieving current binding rule")
      if invocation[noMerge] {
        let type = invocation[givenBindType] ?? "service"
        if type.isEmpty { throw CommandFailure("Missing required '-bind-type' flag", showsHelp: true) }
        try invocation.require(bindName)
        var new = ACLBindingRule()
        new.id = rule.id
        new.authMethod = rule.authMethod
        new.bindType = type
        rule = new
      }
      if let text = invocation[description] { rule.description = text }
      if let text = invocation[selector] { rule.selector = text }
      if let type = invocation[givenBindType], !type.isEmpty { rule.bindType = type }
      if !invocation[bindName].isEmpty { rule.bindName = invocation[bindName] }
      if let variables = try variables(invocation) { rule.bindVars = variables }
      let changed = try await invocation.withClient("Error updating binding rule \(rule.id.goQuoted)") { [rule] in
        try await $0.acl.update(rule)
      }
      try show(changed, invocation)
      return 0
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul acl binding-rule delete -id ID [options]", about: "Deletes a binding rule.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [id.any]
    ) { invocation in
      if invocation[id].isEmpty { throw CommandFailure("Missing -id") }
      let id = try await explaining("Error determining binding rule ID") {
        try await ACLLookup.bindingRuleID(invocation[self.id], invocation)
      }
      try await invocation.withClient("Error deleting binding rule \(id.goQuoted)") {
        try await $0.acl.deleteBindingRule(id)
      }
      invocation.console.out("Binding rule \(id.goQuoted) deleted successfully")
      return 0
    }
  }
}
