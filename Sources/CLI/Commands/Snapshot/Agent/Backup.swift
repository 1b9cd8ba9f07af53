import Basics
import ConsulClient
import Logging
import Model
import ProconsulSnapshotArchive
import ProconsulSystem

/// Takes one snapshot to all stores.
struct Backup: Sendable {
  struct Saved: Sendable {
    var id: ArchiveID
    var index: UInt64
    /// Of the state, in bytes.
    var size: Int64
    /// The errors that prevented the deletion of old archives.
    var deletionFailures: [String] = []
  }

  private static let unverified = ".unverified"
  /// The number of failed deletions in one store after which pruning stops until the next snapshot.
  private static let deletionFailuresMax = 10

  let client: ConsulClient
  let stores: [any SnapshotStore]
  let scratchFolder: String
  let schedule: SnapshotAgentSettings.Schedule
  let encryption: SnapshotAgentSettings.Encryption
  let logger: Logger

  /// A store that fails does not keep the archive from the others. Old archives are only deleted where the new one is.
  @discardableResult
  func save() async throws -> Saved {
    let recipients = try encryption.readRecipients()
    let id = ArchiveID(nanoseconds: WallClock.nanoseconds, isEncrypted: !recipients.isEmpty)
    removeLeftovers(before: id)
    var options = QueryOptions()
    options.allowStale = schedule.isStale
    let file = SnapshotFile("\(scratchFolder)/\(id.fileName)\(Self.unverified)")
    let metadata = try await file.download(client, options, for: recipients)
    defer { try? FileSystem.removeFile(file.path) }
    var saved = Saved(id: id, index: metadata.index, size: metadata.size)
    var failures: [String] = []
    for store in await dueStores(at: id) {
      do {
        try await store.add(file.path, as: id)
        logger.info(
          "Saved snapshot",
          metadata: ["id": "\(id.nanoseconds)", "index": "\(metadata.index)", "to": "\(store.place(of: id))"])
        saved.deletionFailures += await prune(store, after: id)
      } catch {
        failures.append("Error storing the snapshot as \(store.place(of: id)): \(describe(error))")
      }
    }
    guard failures.isEmpty else { throw CommandFailure(failures.joined(separator: "; ")) }
    return saved
  }

  /// Runs a restore drill on all stores.
  ///
  /// - Returns: one line for each archive that passed.
  @discardableResult
  func drill() async throws -> String {
    var lines: [String] = []
    try await RestoreDrill(stores: stores, encryption: encryption).run {
      logger.info("Drill: \($0)")
      lines.append($0)
    }
    return lines.joined(separator: "\n")
  }

  /// The newest archive of the store that is furthest behind; nil if one has none, or cannot say.
  func newest() async -> ArchiveID? {
    var newest: [ArchiveID] = []
    for store in stores {
      guard let id = await Self.newest(in: store, now: ArchiveID(nanoseconds: WallClock.nanoseconds)) else {
        return nil
      }
      newest.append(id)
    }
    return newest.min()
  }

  private static func newest(in store: any SnapshotStore, now: ArchiveID) async -> ArchiveID? {
    let archives = (try? await store.archives()) ?? []
    return ArchiveRetention.latest(of: archives, now: now, isWhole: store.isWhole, position: store.position)
  }

  /// Retries for one store must not fill the others with archives that push out their older ones.
  private func dueStores(at now: ArchiveID) async -> [any SnapshotStore] {
    guard stores.count > 1 else { return stores }
    var due: [any SnapshotStore] = []
    for store in stores {
      let age = await Self.newest(in: store, now: now).map { now.time.since($0.time).duration }
      if age.map({ $0 >= schedule.interval.duration * 0.9 }) ?? true { due.append(store) }
    }
    return due.isEmpty ? stores : due
  }

  /// Deletes the archives in `store` that exceed the retention.
  ///
  /// - Returns: a message for each failure.
  private func prune(_ store: any SnapshotStore, after new: ArchiveID) async -> [String] {
    guard schedule.retain > 0 else { return [] }
    var failures: [String] = []
    do {
      let retention = ArchiveRetention(
        try await store.archives(), keeping: schedule.retain, now: new, isWhole: store.isWhole, position: store.position
      )
      for (ids, reason) in [(retention.future, "is dated in the future"), (retention.damaged, "cannot be read")] {
        for id in ids {
          logger.warning("A snapshot \(reason) and does not count", metadata: ["file": "\(store.place(of: id))"])
        }
      }
      for old in retention.surplus.reversed() where !Task.isCancelled {
        do {
          try await store.remove(old)
          logger.info(
            "Deleted snapshot", metadata: ["file": "\(store.place(of: old))", "retain": "\(schedule.retain)"])
        } catch {
          failures.append("Error deleting \(store.place(of: old)): \(describe(error))")
          // If a permission is missing, thousands of deletions could fail in the same way.
          if failures.count == Self.deletionFailuresMax { break }
        }
      }
    } catch {
      failures.append("Error listing the snapshots in the destination of \(store.place(of: new)): \(describe(error))")
    }
    for failure in failures { logger.warning("\(failure)") }
    return failures
  }

  /// The downloads of instances that were killed.
  private func removeLeftovers(before now: ArchiveID) {
    for name in (try? FileReader.list(scratchFolder)) ?? [] where name.hasSuffix(Self.unverified) {
      guard let id = ArchiveID(fileName: name.dropLast(Self.unverified.count)), now.time.since(id.time) > .hours(6)
      else { continue }
      try? FileSystem.removeFile("\(scratchFolder)/\(name)")
    }
  }
}
