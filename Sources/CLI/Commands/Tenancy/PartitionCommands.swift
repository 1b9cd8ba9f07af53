import ConsulClient
import Model
import ProconsulSubjects

/// `consul partition …`
enum PartitionCommands {
  static let group = CommandGroup(
    usage: "Usage: consul partition <subcommand> [options] [args]",
    about: """
      Manages admin partitions. Each partition has its own nodes, namespaces, mesh settings and administrators.

          $ consul partition create -name east
          $ consul partition read east
          $ consul partition delete east

      To use partitions, set tenancy.enabled on the agents.
      """,
    entries: (TenantCommands<Partition>.entries + [
      .command("rotate-key", "Replaces the gossip key of a partition") { rotateKey }
    ]).sorted { $0.name < $1.name })

  private static let pause = Flag.age(
    "pause", "Time to wait between steps, so that the agents can catch up; by default 5s.")

  private static var rotateKey: Command {
    Command(
      usage: "Usage: consul partition rotate-key [options] NAME",
      about: """
        Replaces the gossip key of a partition in three steps, while its agents keep running.

            $ consul partition rotate-key east

        Agents fetch each new key from the servers with their own token. To lock an agent out, delete its token before
        you rotate the key. If the command is interrupted, run it again.
        """,
      clientFlags: ClientFlags.query, flags: [pause.any]
    ) { invocation in
      let name = try TenantCommands<Partition>.argument(invocation, "the name of a partition")
      let client = try invocation.client()
      for (step, report) in [
        (KeyRotationStep.install, "Installed a new key"), (.use, "Switched to the new key"),
        (.retire, "Removed the old key"),
      ] {
        if step != .install { try await Task.sleep(for: invocation[pause]?.duration ?? .seconds(5)) }
        let request = APIRequest("PUT", "/v1/partition-key/" + name, QueryOptions(), ["step": step.rawValue])
        _ = try await explaining("Error rotating the key") { try await client.perform(request) }
        invocation.console.out(report)
      }
      return 0
    }
  }
}

extension Partition: ManagedTenant {

  private static let disablesGossip = Flag.bool(
    "disable-gossip",
    "Allow no agent to join the partition. Use it for a partition that has only sidecars without agents.")

  static let contents = "nodes, namespaces and peerings"
  static let placeFlags: [AnyFlag] = []
  static let recordFlags = [disablesGossip.any]
  static let updateFlags: [AnyFlag] = []

  mutating func apply(_ invocation: Invocation) {
    if invocation.values.has(Self.disablesGossip) { disableGossip = invocation[Self.disablesGossip] }
  }

  var ownDetails: [String] { disableGossip ? ["Gossip: disabled"] : [] }
}
