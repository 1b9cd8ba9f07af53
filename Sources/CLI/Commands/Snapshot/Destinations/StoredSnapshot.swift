import Basics
import Model
import ProconsulAge
import ProconsulSnapshotArchive

/// An archive in a destination, as restores and drills read it.
struct StoredSnapshot: Sendable {
  let archive: StoredArchive
  let store: any SnapshotStore

  var place: String { store.place(of: archive.id) }
  /// When the snapshot was taken, in whole seconds.
  var takenAt: Timestamp { Timestamp(seconds: archive.id.time.seconds) }

  /// The latest date that an archive can have and still count as the newest. It is 15 minutes in the future, because
  /// the clock that named the archive may be ahead of this one.
  static var present: Timestamp { Timestamp(unixSeconds: WallClock.now().unixSeconds + 900) }

  /// The newest archive in `store` that was taken at or before `limit`; nil if there is none.
  static func newest(in store: any SnapshotStore, by limit: Timestamp) async throws -> StoredSnapshot? {
    let all = try await explaining("Error listing \(store.name)") { try await store.restorable() }
    return all.filter { $0.id.time <= limit }.max { $0.id < $1.id }.map { StoredSnapshot(archive: $0, store: store) }
  }

  /// The verified and decrypted archive, in the form that the servers accept for a restore.
  func content(_ decryptor: AgeDecryptor?) async throws -> [UInt8] {
    var content: [UInt8] = []
    _ = try await read(ArchiveReading(decryptor, archive: { content += $0 }, state: { _ in }))
    return content
  }

  /// Builds the whole state in memory, as a server does during a restore. No server is started on that state, because
  /// it would contact the peers, CA providers and external nodes of the real datacenter.
  func rehearse(_ decryptor: AgeDecryptor?) async throws -> SnapshotArchiveMetadata {
    try await explaining("Error restoring \(place)") {
      try await RestoredSnapshot { try await read(ArchiveReading(decryptor, state: $0)) }.metadata
    } unless: {
      $0 as? CommandFailure
    }
  }

  private func read(_ reading: ArchiveReading) async throws -> SnapshotArchiveMetadata {
    var reading = reading
    return try await explaining("Error reading \(place)") {
      try await store.fetch(archive) { try reading.consume($0) }
      return try reading.finish()
    }
  }
}

/// Proves that the newest archive of each destination can be restored.
struct RestoreDrill: Sendable {
  let stores: [any SnapshotStore]
  let encryption: SnapshotAgentSettings.Encryption
  /// The maximum age of the newest archive; zero for no limit.
  var ageMax = GoDuration.zero

  /// Tests every destination, even if an earlier one fails.
  ///
  /// - Parameter report: receives a sentence for each archive that passed.
  func run(_ report: (String) -> Void) async throws {
    var failures: [String] = []
    for store in stores {
      do { report(try await drill(store)) } catch { failures.append(describe(error)) }
    }
    guard failures.isEmpty else { throw CommandFailure(failures.joined(separator: "; ")) }
  }

  private func drill(_ store: any SnapshotStore) async throws -> String {
    guard let newest = try await StoredSnapshot.newest(in: store, by: StoredSnapshot.present) else {
      throw CommandFailure("\(store.name) has no snapshot")
    }
    let metadata = try await newest.rehearse(encryption.decryptor())
    guard ageMax == .zero || WallClock.now().since(newest.takenAt) <= ageMax else {
      throw CommandFailure(
        "The newest snapshot, \(newest.place), is older than \(ageMax): it was taken at \(newest.takenAt)")
    }
    return "\(newest.place) can be restored: index \(metadata.index), taken at \(newest.takenAt)"
  }
}
