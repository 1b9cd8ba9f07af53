import ConsulClient
import Model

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
    entries: TenantCommands<Partition>.entries)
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
