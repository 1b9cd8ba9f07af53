import ConsulClient

/// `consul keyring`: the gossip encryption keys.
enum KeyringCommand {
  private static let install = Flag.string("install", "Install this key on all members.")
  private static let use = Flag.string("use", "Make this key, which must be installed, the primary key.")
  private static let remove = Flag.string("remove", "Remove this key, which must not be the primary key.")
  private static let list = Flag.bool("list", "List all keys with the number of members that have them.")
  private static let listPrimary = Flag.bool(
    "list-primary", "List the primary keys with the number of members that use them.")
  private static let relayFactor = Flag.int(
    "relay-factor", "Number of members that also relay each response: 0 to 5.")
  private static let localOnly = Flag.bool(
    "local-only", "Query only the local datacenter; for -list and -list-primary.")

  static var command: Command {
    Command(
      usage: "Usage: consul keyring [options]",
      about: """
        Manages the gossip encryption keys. To rotate a key without cutting off any agent, install the new one, then
        make it the primary key, and then remove the old one.
        """,
      clientFlags: ClientFlags.connection,
      flags: [install.any, use.any, remove.any, list.any, listPrimary.any, relayFactor.any, localOnly.any],
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    try invocation.requireDefault(\.partition)
    let changes = [invocation[install], invocation[use], invocation[remove]].filter { !$0.isEmpty }
    let count = changes.count + (invocation[list] ? 1 : 0) + (invocation[listPrimary] ? 1 : 0)
    if count == 0 { throw CommandFailure(Help.page(of: command)) }
    guard count == 1 else { throw CommandFailure("Pass only one of -install, -use, -remove, -list and -list-primary") }
    guard (0...5).contains(invocation[relayFactor]) else {
      throw CommandFailure("-relay-factor is out of range: choose 0 to 5")
    }
    if invocation[localOnly], !changes.isEmpty {
      throw CommandFailure("Key changes always reach all datacenters: use -local-only with -list or -list-primary")
    }
    let client = try invocation.client()
    if changes.isEmpty { return try await show(client, invocation) }
    let (title, method, key) =
      if !invocation[install].isEmpty {
        ("Installing new", "POST", invocation[install])
      } else if !invocation[use].isEmpty {
        ("Changing primary", "PUT", invocation[use])
      } else {
        ("Removing", "DELETE", invocation[remove])
      }
    invocation.console.out("==> \(title) gossip encryption key...")
    try await explaining("error") {
      try await client.operator.changeKeyring(method, key: key, relayFactor: invocation[relayFactor])
    }
    return 0
  }

  private static func show(_ client: ConsulClient, _ invocation: Invocation) async throws -> Int32 {
    let isPrimary = invocation[listPrimary]
    invocation.console.out("==> Gathering installed \(isPrimary ? "primary " : "")encryption keys...")
    let pools = try await explaining("error") {
      try await client.operator.keyring(relayFactor: invocation[relayFactor], isLocalOnly: invocation[localOnly])
    }
    invocation.console.out(pools.map { text(of: $0, isPrimary: isPrimary) }.joined(separator: "\n"))
    return 0
  }

  static func text(of pool: OperatorEndpoint.KeyringPool, isPrimary: Bool) -> String {
    let keys = isPrimary ? pool.primaryKeys : pool.keys
    let lines = keys.sorted { $0.key < $1.key }.map { "  \($0.key) [\($0.value)/\(pool.memberCount)]" }
    return "\n" + Lines.join([(pool.isWAN ? "WAN" : "\(pool.datacenter) (LAN)") + ":"] + lines)
  }
}
