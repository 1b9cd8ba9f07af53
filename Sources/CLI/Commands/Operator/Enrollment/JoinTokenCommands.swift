import ConsulClient
import Model
import ProconsulEnrollment

/// `consul operator join-token …`: the tokens with which machines enroll.
enum JoinTokenCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator join-token <subcommand> [options]",
    about: """
      Manages join tokens. A machine uses a join token to enroll in a datacenter, such as one that you created with
      `consul agent -server -init`.

          $ consul operator join-token create
          $ consul agent -join-token=TOKEN -data-dir=/opt/consul
      """,
    entries: [
      .command("create", "Creates a join token, and prints it") { create },
      .command("list", "Lists the join tokens") { list },
      .command("revoke", "Revokes a join token") { revoke },
    ])

  private static let path = "/v1/operator/join-tokens"
  private static let server = Flag.bool(
    "server", "Create a token for servers. Anyone who has this token can take full control of the datacenter.")
  private static let lifetime = Flag.duration(
    "ttl", "How long machines can join with the token. The default is 24h, or 1h with -server. The maximum is 8760h.")
  private static let uses = Flag<Int>.int(
    "uses", "Maximum number of machines that can join with the token. By default there is no limit.")
  private static let node = Flag.optional(
    "node", placeholder: "name", "Allow only the machine with this node name to join with the token.")
  private static let partition = Flag.optional(
    "partition", placeholder: "name",
    "Admin partition that the machines join. Without this flag, they join the default partition.")
  private static let addresses = Flag.strings(
    "address", placeholder: "host",
    "Host name or IP address at which new machines reach a server, optionally with the RPC port. By default "
      + "the token contains the addresses of the current servers. May be given several times.")
  private static let description = Flag.optional(
    "description", placeholder: "text", "Description to show in the list of join tokens.")

  private static var create: Command {
    Command(
      usage: "Usage: consul operator join-token create [options]",
      about: """
        Creates a join token and prints it. The token identifies the servers and their CA, so a new machine needs
        nothing else to join.

            $ consul operator join-token create -server -uses=2
            $ consul operator join-token create -node=web-1 -ttl=10m
            $ consul operator join-token create -ephemeral -forget-after=2m -ttl=8760h

        The token cannot be shown again. A machine that has joined stays enrolled after the token expires.
        """,
      clientFlags: ClientFlags.query,
      flags: [
        server.any, lifetime.any, uses.any, node.any, partition.any, addresses.any, description.any,
        ReportFormat.flag.any,
      ] + EphemeralFlags.all
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let request = APIRequest("PUT", path, invocation.queryOptions, body: Array(try order(invocation).json.utf8))
      let json = try await invocation.perform(request, "Error creating the join token")
      invocation.console.out(
        isJSON ? json.prettyText : try CreatedJoinToken(from: json, DecodingContext(.api)).text.revealed)
      return 0
    }
  }

  /// Builds the request from the flags. An empty or zero limit is an error, so that an unset variable in a script
  /// cannot create a token without that limit.
  private static func order(_ invocation: Invocation) throws -> JoinTokenOrder {
    if invocation.values.has(uses), invocation[uses] < 1 { throw CommandFailure("-uses must be at least 1") }
    if invocation.values.has(lifetime), invocation[lifetime] <= .zero { throw CommandFailure("-ttl must be positive") }
    if invocation[node] == "" { throw CommandFailure("-node is empty: give a name, or leave the flag out") }
    if invocation[partition] == "" { throw CommandFailure("-partition is empty: give a name, or leave the flag out") }
    var order = JoinTokenOrder()
    order.isServer = invocation[server]
    order.lifetime = invocation[lifetime]
    order.usesMax = invocation[uses]
    order.node = invocation[node] ?? ""
    order.partition = invocation.namedScope.partition ?? ""
    order.addresses = invocation[addresses]
    order.description = invocation[description] ?? ""
    order.forgetAfter = try EphemeralFlags.time(invocation)
    return order
  }

  private static var list: Command {
    Command(
      usage: "Usage: consul operator join-token list [options]",
      about: "Lists the join tokens without their secrets. The list includes tokens that expired within the last week.",
      clientFlags: ClientFlags.query, flags: [ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let json = try await invocation.perform(
        APIRequest("GET", path, invocation.queryOptions), "Error listing the join tokens")
      let rows = try [JoinTokenRecord](from: json, DecodingContext(.api)).map { token in
        [
          token.id, token.isServer ? "server" : EnrollmentCommands.clientType(token.forgetAfter), token.status.rawValue,
          token.usesMax == 0 ? "\(token.uses)" : "\(token.uses) of \(token.usesMax)", "\(token.expiresAt)",
          token.node.isEmpty ? "any" : token.node, Scope(partition: token.partition).partition, token.description,
        ]
      }
      let header = ["ID", "Type", "Status", "Uses", "Expires", "Node", "Partition", "Description"]
      let text = rows.isEmpty ? "There are no join tokens." : Columns.render([header] + rows)
      invocation.console.out(isJSON ? json.prettyText : text)
      return 0
    }
  }

  private static var revoke: Command {
    Command(
      usage: "Usage: consul operator join-token revoke [options] ID",
      about: """
        Revokes a join token. Pass either its ID or the whole token.

        Machines that have already joined with the token stay enrolled. To remove a machine, run
        `consul operator enrollment expel`.
        """,
      clientFlags: ClientFlags.query, flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 1)
      // If the argument is a whole token, send only its ID, because request paths end up in logs.
      let parts = invocation.arguments.first?.split(separator: ".") ?? []
      guard let id = parts.count > 1 ? parts[1] : parts.first else {
        throw CommandFailure("Give the ID of a join token, as `consul operator join-token list` shows it")
      }
      _ = try await invocation.perform(
        APIRequest("DELETE", "/v1/operator/join-token/\(id)", invocation.queryOptions), "Error revoking the join token")
      invocation.console.out("Revoked the join token \(id)")
      return 0
    }
  }
}
