import ConsulClient
import Model
import ProconsulSnapshotArchive
import ProconsulSystem

/// `consul snapshot …`: snapshots of the servers' state.
enum SnapshotCommands {
  static let group = CommandGroup(
    usage: "Usage: consul snapshot <subcommand> [options] [args]",
    about: """
      Saves, inspects and restores snapshots of the servers' state: the key/value store, catalog, prepared queries,
      sessions, ACLs and all other replicated data at one point in time.

      With ACLs enabled, saving and restoring require a management token.

          $ consul snapshot save backup.snap
          $ consul snapshot inspect backup.snap
          $ consul snapshot decode backup.snap
          $ consul snapshot restore backup.snap

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("agent", "Saves snapshots on a schedule") { SnapshotAgentCommand.command },
      .command("decode", "Shows the records of a snapshot as JSON") { decode },
      .command("drill", "Tests that the newest stored snapshots can be restored") { drill },
      .command("inspect", "Summarises a snapshot file") { inspect },
      .command("restore", "Restores a snapshot to the servers") { restore },
      .command("save", "Saves a snapshot of the servers' state") { save },
    ])

  static func file(_ invocation: Invocation) throws -> String {
    guard let file = invocation.arguments.first, !file.isEmpty else { throw CommandFailure("Missing FILE argument") }
    try invocation.requireArguments(atMost: 1)
    return file
  }

  // MARK: Saving

  private static let appended = Flag.string(
    "append-filename",
    "Details to add to the file name, before the extension: a comma-separated list of version, dc, node and status.")

  private static var save: Command {
    Command(
      usage: "Usage: consul snapshot save [options] FILE",
      about: """
        Saves a snapshot of the servers' state to a file, and verifies it.

            $ consul snapshot save backup.snap
            $ consul snapshot save -append-filename=dc,status backup.snap

        The snapshot comes from the leader. With -stale, any server can provide it, even if the cluster has no leader.
        """,
      clientFlags: ClientFlags.query,
      flags: [appended.any] + AgeFlags.writing
    ) { invocation in
      var file = try file(invocation)
      let recipients = try AgeFlags.keys(invocation).readRecipients()
      let client = try invocation.client()
      if !invocation[appended].isEmpty { file = try await name(file, with: invocation[appended], client) }
      let unverified = "\(file).unverified"
      let metadata = try await SnapshotFile(unverified).download(client, invocation.queryOptions, for: recipients)
      do {
        try FileSystem.move(unverified, to: file)
      } catch {
        throw CommandFailure("Error renaming \"\(unverified)\" to \"\(file)\": \(error)")
      }
      invocation.console.out("Saved and verified snapshot to index \(metadata.index)")
      return 0
    }
  }

  /// The file name with details about the agent before its extension.
  private static func name(_ file: String, with list: String, _ client: ConsulClient) async throws -> String {
    let wanted = Set(list.split(separator: ",").map { String($0).trimmed })
    if let unknown = wanted.subtracting(["version", "dc", "node", "status"]).sorted().first {
      throw CommandFailure("Error: \"\(unknown)\" cannot be appended to the name of the file")
    }
    let agent = try await explaining("Error querying Consul agent") { try await client.agent.describe() }
    let config = agent["Config"]
    let isLeader = agent["Stats"]?["consul"]?["leader"]?.string == "true"
    let facts = [
      ("version", config?["Version"]?.string), ("dc", config?["Datacenter"]?.string),
      ("node", config?["NodeName"]?.string), ("status", isLeader ? "leader" : "follower"),
    ]
    let suffix = facts.filter { wanted.contains($0.0) }.compactMap(\.1).map { "-\($0)" }.joined()
    let folderEnd = file.lastIndex(of: "/").map { file.index(after: $0) } ?? file.startIndex
    guard let dot = file[folderEnd...].lastIndex(of: "."), dot > folderEnd else { return file + suffix }
    return "\(file[..<dot])\(suffix)\(file[dot...])"
  }
}
