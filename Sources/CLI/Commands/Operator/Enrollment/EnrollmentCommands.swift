import ConsulClient
import Model
import ProconsulEnrollment

/// `consul operator enrollment …`: the machines that get their certificates and keys from the servers.
enum EnrollmentCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator enrollment <subcommand> [options]",
    about: """
      Manages enrollment. An enrolled machine gets its certificate, gossip key and ACL token from the servers.

      A datacenter that you created with `consul agent -server -init` uses enrollment from the start. To adopt
      enrollment in any other datacenter, run `enable`, restart each client agent with a join token, and then run
      `enforce`.
      """,
    entries: [
      .command("ca", "Prints the certificate of the agent CA") { authority },
      .command("enable", "Starts adopting enrollment in a running datacenter") { enable },
      .command("enforce", "Makes all agents use only their enrolled certificates and keys") { enforce },
      .command("expel", "Removes machines, and replaces the keys that they know") { expel },
      .command("generate", "Generates the secrets of a new datacenter, before any machine exists") { generate },
      .command("list", "Lists the machines, and whether they are enrolled") { list },
      .command("rotate-ca", "Replaces the agent CA and all certificates") { rotateAuthority },
      .command("rotate-gossip-key", "Replaces the gossip key") { rotateGossipKey },
      .command("status", "Shows the stage of enrollment and the progress of a rotation") { status },
    ])

  static let path = "/v1/operator/enrollment"

  // MARK: Reading

  static func currentStatus(_ invocation: Invocation) async throws -> (EnrollmentStatus, json: Dynamic) {
    let json = try await invocation.perform(
      APIRequest("GET", path, invocation.queryOptions), "Error reading the enrollment")
    return (try EnrollmentStatus(from: json, DecodingContext(.api)), json)
  }

  private static let notEnabled =
    "This datacenter does not use enrollment. `consul operator enrollment enable` turns it on."

  private static var status: Command {
    Command(
      usage: "Usage: consul operator enrollment status [options]",
      about: "Shows whether the datacenter enforces enrollment, and the progress of any rotation.",
      clientFlags: ClientFlags.query,
      flags: [ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let (status, json) = try await currentStatus(invocation)
      invocation.console.out(isJSON ? json.prettyText : status.isEnabled ? status.report : notEnabled)
      return 0
    }
  }

  private static var authority: Command {
    Command(
      usage: "Usage: consul operator enrollment ca [options]",
      about: """
        Prints the certificate of the agent CA in PEM format. Clients need it to verify an agent's HTTPS port. During a
        rotation, the command prints both the old and the new CA.
        """,
      clientFlags: ClientFlags.query, flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let (status, _) = try await currentStatus(invocation)
      guard status.isEnabled else { throw CommandFailure(notEnabled) }
      invocation.console.out(status.authorities.flatMap { $0.split(separator: "\n") }.joined(separator: "\n"))
      return 0
    }
  }

  private static var list: Command {
    Command(
      usage: "Usage: consul operator enrollment list [options]",
      about: """
        Lists the enrolled machines, and the cluster members that are not enrolled. A machine that has left the cluster
        is shown as absent. It can rejoin until you expel it, unless it is ephemeral.
        """,
      clientFlags: ClientFlags.query, flags: [ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let json = try await invocation.perform(
        APIRequest("GET", path + "/machines", invocation.queryOptions), "Error listing the machines")
      let rows = try [ListedMachine](from: json, DecodingContext(.api)).map { machine in
        [
          machine.node, machine.partition, machine.isServer ? "server" : clientType(machine.forgetAfter),
          machine.status,
          machine.enrolledAt.map { "\($0)" } ?? "no", machine.joinTokenID.isEmpty ? "none" : machine.joinTokenID,
        ]
      }
      let header = ["Node", "Partition", "Type", "Status", "Enrolled", "Join token"]
      invocation.console.out(isJSON ? json.prettyText : Columns.render([header] + rows))
      return 0
    }
  }

  /// How lists describe a client agent, or a join token for client agents.
  static func clientType(_ forgetAfter: GoDuration) -> String {
    forgetAfter > .zero ? "ephemeral (\(forgetAfter))" : "client"
  }

  // MARK: Changing

  private static var enable: Command {
    Command(
      usage: "Usage: consul operator enrollment enable [options]",
      about: """
        Starts adopting enrollment in a running datacenter. The command creates the agent CA, and the servers enroll
        themselves. You can then create join tokens.

        Agents continue to use their own TLS files and gossip key until you run `consul operator enrollment enforce`.
        """,
      clientFlags: ClientFlags.query, flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let request = APIRequest("PUT", path, invocation.queryOptions, ["change": "enable"])
      guard try await invocation.perform(request, "Error enabling enrollment").bool == true else {
        invocation.console.out("This datacenter already uses enrollment.")
        return 0
      }
      invocation.console.out(
        """
        Enabled enrollment. Next, restart each client agent with a token from `consul operator join-token create`.
        Once `consul operator enrollment list` shows all agents as enrolled, run `consul operator enrollment enforce`.
        """)
      return 0
    }
  }

  private static var enforce: Command {
    change(
      .enforcement,
      about: """
        Makes all agents use mutual TLS with their enrolled certificates, and encrypt gossip with a key from the
        servers. All live agents must be enrolled first. The command does not change ACLs.
        """,
      afterwards: """
        Next, run `consul operator enrollment rotate-gossip-key`, and remove `encrypt` and the TLS files for internal
        RPC from the agents' configuration. Then restart the servers one at a time, because existing connections stay
        open until one of their ends restarts.
        """)
  }

  private static var rotateAuthority: Command {
    change(
      .authority,
      about: """
        Replaces the agent CA and the certificates of all agents. Machines that are offline catch up when they return.
        The CA of the service mesh is separate, and does not change.
        """)
  }

  private static var rotateGossipKey: Command {
    change(
      .gossipKey,
      about: """
        Replaces the gossip key of all agents. Machines that are offline catch up when they return.
        """)
  }

  private static func change(_ change: KeyChange, about: String, afterwards: String? = nil) -> Command {
    Command(
      usage: "Usage: consul operator enrollment \(change.rawValue) [options]",
      about: about
        + "\n\nThe agents keep running. The leader runs the steps, so they continue if this command is interrupted.",
      clientFlags: ClientFlags.query, flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let request = APIRequest("PUT", path, invocation.queryOptions, ["change": change.rawValue])
      _ = try await invocation.perform(request, "Error starting the change")
      try await ChangeProgress(invocation).follow([change])
      if let afterwards { invocation.console.out(afterwards) }
      return 0
    }
  }
}
