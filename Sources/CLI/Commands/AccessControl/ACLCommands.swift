import ConsulClient
import Model

/// `consul acl …`: ACLs.
enum ACLCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl <subcommand> [options] [args]",
    about: """
      Manages ACLs: tokens, policies, roles and auth methods.

      Bootstrap the ACL system and create the first management token:

          $ consul acl bootstrap

      Create a policy, and a token with this policy:

          $ consul acl policy create -name kv-read -rules 'key_prefix "" { policy = "read" }'
          $ consul acl token create -description "reads keys" -policy-name kv-read

      Set an agent's token for its own requests:

          $ consul acl set-agent-token agent 2fb6cc57-6d4f-4d51-9b5e-27e1ac5ae8b8

      For the options of a subcommand, use -h.
      """,
    entries: [
      .group("auth-method", "Manages auth methods", ACLAuthMethodCommands.group),
      .group("binding-rule", "Manages binding rules", ACLBindingRuleCommands.group),
      .command("bootstrap", "Bootstraps the ACL system") { bootstrap },
      .command("explain", "Explains why a token has or lacks a permission") { explain },
      .group("policy", "Manages policies", ACLPolicyCommands.group),
      .group("role", "Manages roles", ACLRoleCommands.group),
      .command("set-agent-token", "Sets a token of an agent") { setAgentToken },
      .group("templated-policy", "Shows templated policies", ACLTemplateCommands.group),
      .group("token", "Manages tokens", ACLTokenCommands.group),
    ])

  static var bootstrap: Command {
    Command(
      usage: "Usage: consul acl bootstrap [options] [FILE]",
      about: """
        Bootstraps the ACL system and creates the first management token. You can bootstrap only once.

        The token's secret is random by default. To choose it yourself, pass a FILE that contains the secret, or "-" to
        read it from standard input.
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [ACLFormat.flag.any]
    ) { invocation in
      let format = try ACLFormat(invocation)
      var secret = ""
      if let file = invocation.arguments.first {
        do {
          secret = String(decoding: try invocation.text(of: file == "-" ? file : "@" + file), as: UTF8.self).trimmed
        } catch {
          throw CommandFailure("Error reading bootstrap secret: \(error)")
        }
      }
      let token = try await invocation.withClient("Failed ACL bootstrapping") {
        try await $0.acl.bootstrap(secret: secret)
      }
      format.print(ACLFormat.json(token), ACLFormat.text(token, showsMeta: false), invocation.console)
      return 0
    }
  }

  /// The agent's tokens by API name.
  private static let kinds = ["default", "agent", "recovery", "replication", "config_file_service_registration", "dns"]

  static var setAgentToken: Command {
    Command(
      usage: "Usage: consul acl set-agent-token [options] TYPE TOKEN",
      about: """
        Sets one of the tokens that a running agent uses.

        TYPE is default (for requests without a token), agent (for the agent's own requests), recovery, replication,
        config_file_service_registration or dns.
        """,
      clientFlags: ClientFlags.query
    ) { invocation in
      let words = invocation.arguments
      switch words.count {
      case 0: throw CommandFailure("Error! Missing TYPE and TOKEN arguments")
      case 1: throw CommandFailure("Error! Missing TOKEN argument")
      case 2: break
      default: throw CommandFailure("Error! Too many arguments (expected 2, got \(words.count))")
      }
      guard kinds.contains(words[0]) else { throw CommandFailure("Unknown token type") }
      let name = words[0] == "recovery" ? "agent_recovery" : words[0]
      try await invocation.withClient("Failed to set ACL token \"\(words[0])\"") {
        try await $0.agent.setToken(name, to: words[1])
      }
      invocation.console.out("ACL token \"\(words[0])\" set successfully")
      return 0
    }
  }
}
