import ConsulClient
import Model

/// `consul namespace …`
enum NamespaceCommands {
  static let group = CommandGroup(
    usage: "Usage: consul namespace <subcommand> [options] [args]",
    about: """
      Manages namespaces. A namespace gives a team its own services, keys, tokens and config entries.

          $ consul namespace create -name team-a -max-keys 10000
          $ consul namespace read team-a
          $ consul namespace delete team-a

      To use namespaces, set tenancy.enabled on the agents.
      """,
    entries: TenantCommands<Namespace>.entries)
}

extension Namespace: ManagedTenant {

  private static let metadata = Flag<[String: String]>.map(
    "meta", "Metadata of the namespace; may be given several times.")
  private static let policyIDs = Flag.strings(
    "default-policy-id",
    "Id of a policy that applies to all tokens in the namespace. The policy must be in the default namespace. "
      + "May be given several times.")
  private static let policyNames = Flag.strings(
    "default-policy-name", "Like -default-policy-id, but selects the policy by name.")
  private static let roleIDs = Flag.strings(
    "default-role-id",
    "Id of a role that applies to all tokens in the namespace. The role must be in the default namespace. May "
      + "be given several times.")
  private static let roleNames = Flag.strings(
    "default-role-name", "Like -default-role-id, but selects the role by name.")
  private static let mergesDefaults = Flag.bool(
    "merge-acls", "Add to the namespace's default policies and roles instead of replacing them.")
  private static let mergesMeta = Flag.bool("merge-meta", "Add to the namespace's metadata instead of replacing it.")

  static let contents = "services, keys, sessions, tokens and config entries"
  static let placeFlags = [ClientFlags.partition.any]
  static let recordFlags = [metadata.any, policyIDs.any, policyNames.any, roleIDs.any, roleNames.any]
  static let updateFlags = [mergesDefaults.any, mergesMeta.any]

  mutating func apply(_ invocation: Invocation) {
    if !invocation[Self.metadata].isEmpty, !invocation[Self.mergesMeta] { meta = StringMap() }
    for (key, value) in invocation[Self.metadata] { meta[key] = value }
    func links(_ ids: Flag<[String]>, _ names: Flag<[String]>) -> [ACLLink] {
      invocation[ids].map { ACLLink(id: $0) } + invocation[names].map { ACLLink(id: "", name: $0) }
    }
    let policies = links(Self.policyIDs, Self.policyNames)
    let roles = links(Self.roleIDs, Self.roleNames)
    if !(policies + roles).isEmpty, !invocation[Self.mergesDefaults] { defaults = Defaults() }
    defaults.policies += policies
    defaults.roles += roles
  }

  var ownDetails: [String] {
    let links = [("Default Policies", defaults.policies), ("Default Roles", defaults.roles)]
    return (isOrphaned ? ["Orphaned: the primary datacenter does not have it"] : [])
      + Self.section("Metadata", meta.map { "\($0.key) = \($0.value)" })
      + Self.section("ACLs", links.flatMap { Self.section($0, $1.map { "\($0.id) / \($0.name)" }) })
  }
}
