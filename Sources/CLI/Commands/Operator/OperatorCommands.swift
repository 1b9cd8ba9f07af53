import ConsulClient
import Model

/// `consul operator …`: tools for operators of the servers.
enum OperatorCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator <subcommand> [options]",
    about: """
      Provides tools for operators of the servers. Use them with care: some can cause data loss.

          $ consul operator raft list-peers
          $ consul operator autopilot state

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("accept-cluster", "Lets client agents use servers that have lost all their data") { acceptCluster },
      .group("autopilot", "Manages autopilot", AutopilotCommands.group),
      .command("diagnose", "Finds what is wrong with the datacenter") { DiagnosisCommands.diagnose },
      .group("enrollment", "Rotates keys, expels machines, and adopts enrollment", EnrollmentCommands.group),
      .group("join-token", "Manages the tokens that machines use to join", JoinTokenCommands.group),
      .command("preflight", "Lists what would not work after a migration from Consul") { PreflightCommand.command },
      .group("raft", "Manages the Raft peers", RaftCommands.group),
      .command("requests", "Lists the busiest clients and slow requests") { DiagnosisCommands.requests },
      .group("state", "Compares and repairs the replicated state of the servers", StateCommands.group),
      .group("throttle", "Limits the request rate of a token or an address", ThrottleCommands.group),
      .group("upgrade", "Ends a rolling upgrade", UpgradeCommands.group),
      .group("usage", "Shows usage statistics", UsageCommands.group),
    ],
    unsupported: [
      "area":
        "There are no network areas: connect datacenters with \"consul peering\", or federate them with retry_join_wan.",
      "feature": "There are no feature gates: every feature that this release supports is enabled.",
      "utilization":
        "There is no licence to report on. For the numbers of services, run \"consul operator usage instances\".",
    ])

  private static var acceptCluster: Command {
    Command(
      usage: "Usage: consul operator accept-cluster [options]",
      about: """
        Tells all client agents to accept servers that have lost all their data.

        After all servers have lost their data, client agents continue to serve their last good answers until you
        restore a snapshot. If you have no snapshot, run this command to make them use the new cluster as it is.
        """,
      clientFlags: ClientFlags.connection, flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      try await explaining("Error accepting the cluster") {
        _ = try await invocation.client().perform(APIRequest("PUT", "/v1/operator/accept-cluster"))
      }
      invocation.console.out("The client agents will use this cluster instead of their last good answers.")
      return 0
    }
  }
}

extension Invocation {
  /// Sends a request, and returns the JSON body of the response.
  ///
  /// - Parameter failure: the prefix of the error message if the request fails.
  func perform(_ request: APIRequest, _ failure: String) async throws -> Dynamic {
    try await withClient(failure) { try await $0.perform(request).json() }
  }
}
