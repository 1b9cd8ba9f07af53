import ConsulClient
import Model
import ProconsulAge
import ProconsulSnapshotArchive

extension SnapshotCommands {
  private static let newest = Flag.bool(
    "newest", "Instead of FILE, restore the newest snapshot that is stored in the snapshot agent's destinations.")
  private static let before = Flag.string(
    "before", placeholder: "time",
    "With -newest: consider only snapshots taken before this time, such as 2026-03-01T02:40:00Z.")
  private static let ageMax = Flag.duration(
    "max-age", "Fail if the newest snapshot in any destination is older than this.")

  static var restore: Command {
    Command(
      usage: "Usage: consul snapshot restore [options] FILE",
      about: """
        Replaces the state of a datacenter's servers with a snapshot. A damaged file is rejected. The restore also
        erases the histories of keys, config entries and the catalog.

        To recover from the loss of all servers, start new servers and run this command. If the datacenter was set up
        with -init, run `consul agent -server -init -restore=FILE` instead, so that the new server has the old CA.

            $ consul snapshot restore backup.snap
            $ consul snapshot restore -newest -config-file=snapshots.hcl -age-identity-file=key.txt

        With -newest, the command fetches the snapshot from the snapshot agent's destinations. Specify them with the
        same flags or configuration files as for the snapshot agent. The agent address and the token in those files are
        ignored.
        """,
      clientFlags: ClientFlags.query,
      flags: [newest.any, before.any] + SnapshotAgentFlags.reading
    ) { invocation in
      let archive = invocation[newest] ? try await newestArchive(invocation) : try await givenArchive(invocation)
      try await invocation.withClient("Error restoring snapshot") { try await $0.snapshots.restore(archive) }
      invocation.console.out("Restored snapshot")
      return 0
    }
  }

  private static func givenArchive(_ invocation: Invocation) async throws -> [UInt8] {
    guard invocation[before].isEmpty, !SnapshotAgentFlags.namesDestination(invocation) else {
      throw CommandFailure("-before and the destination flags work only with -newest: pass -newest instead of FILE")
    }
    let file = try file(invocation)
    let stored = try await explaining("Error opening snapshot file") { try FileReader.read(file) }
    guard AgeDecryptor.isEncrypted(beginning: stored) else { return stored }
    var archive: [UInt8] = []
    var reading = try ArchiveReading(AgeFlags.keys(invocation).decryptor(), archive: { archive += $0 }, state: { _ in })
    try await explaining("Error reading snapshot") {
      try reading.consume(stored)
      _ = try reading.finish()
    }
    return archive
  }

  /// Fetches the newest archive, and never falls back to an older one. It is an error if a destination cannot be
  /// listed, or if the newest archive has no intact copy.
  private static func newestArchive(_ invocation: Invocation) async throws -> [UInt8] {
    try invocation.requireArguments(atMost: 0)
    let limit = invocation[before].isEmpty ? nil : Timestamp(invocation[before])
    guard limit != nil || invocation[before].isEmpty else {
      throw CommandFailure("-before must be a time such as 2026-03-01T02:40:00Z")
    }
    let settings = try SnapshotAgentFlags.settings(invocation)
    let decryptor = try settings.encryption.decryptor()
    let stores = try settings.stores(variables: invocation.environment.all)
    func advice(_ damaged: StoredSnapshot) -> String {
      // The limit includes its own instant.
      let limit = Timestamp(seconds: damaged.takenAt.seconds - (damaged.takenAt == damaged.archive.id.time ? 1 : 0))
      return "Nothing was restored. To restore another snapshot instead, name its file, or add -before=\(limit)"
    }
    guard let latest = try await NewestArchive.find(in: stores, by: limit, decryptor, advice: advice) else {
      throw CommandFailure("No snapshot found in \(stores.map(\.name).joined(separator: ", "))")
    }
    for warning in latest.warnings { invocation.console.err("Warning: \(warning)") }
    for copy in latest.copies {
      do {
        let content = try await copy.content(decryptor)
        invocation.console.out("Restoring \(copy.place), taken at \(copy.takenAt)")
        return content
      } catch {
        invocation.console.err(describe(error))
      }
    }
    throw CommandFailure(advice(latest.first))
  }

  static var drill: Command {
    Command(
      usage: "Usage: consul snapshot drill [options]",
      about: """
        Tests that your backups can be restored. The command fetches the newest snapshot from each destination of the
        snapshot agent, and loads its state into memory as a server would. It needs no agent, and changes nothing.

            $ consul snapshot drill -config-file=snapshots.hcl -age-identity-file=key.txt -max-age=2h

        The exit code is 1 if a snapshot is missing or cannot be restored.
        """,
      flags: [ageMax.any] + SnapshotAgentFlags.reading
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let settings = try SnapshotAgentFlags.settings(invocation)
      let stores = try settings.stores(variables: invocation.environment.all)
      try await RestoreDrill(stores: stores, encryption: settings.encryption, ageMax: invocation[ageMax]).run {
        invocation.console.out($0)
      }
      return 0
    }
  }
}
