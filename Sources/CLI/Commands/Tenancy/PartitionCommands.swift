import ConsulClient
import Model
import ProconsulSubjects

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
    entries: (TenantCommands<Partition>.entries + [
      .command("rotate-key", "Replaces the gossip key of a partition") { rotateKey }
    ]).sorted { $0.name < $1.name })

  private static let pause = Flag.age("pause", "Time for the agents to follow each step; by default 5s.")

  private static var rotateKey: Command {
    Command(
      usage: "Usage: consul partition rotate-key [options] NAME",
      about: """
        Replaces the gossip key of a partition in three steps, while its agents keep running. They get each key from the servers
        with their own token, so first delete the token of an agent that is to be locked out. After an interruption, run it again.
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
    "disable-gossip", "Let no agent join it, as for sidecars without agents.")

  static let contents = "nodes, namespaces and peerings"
  static let placeFlags: [AnyFlag] = []
  static let recordFlags = [disablesGossip.any]
  static let updateFlags: [AnyFlag] = []

  mutating func apply(_ invocation: Invocation) {
    if invocation.values.has(Self.disablesGossip) { disableGossip = invocation[Self.disablesGossip] }
  }

  var ownDetails: [String] { disableGossip ? ["Gossip: disabled"] : [] }
}
