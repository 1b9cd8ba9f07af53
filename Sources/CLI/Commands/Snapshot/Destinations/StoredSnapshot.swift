import Basics
import Model
import ProconsulAge
import ProconsulSnapshotArchive

extension NewestArchive {
  /// The newest archive in `stores`; nil if there is none.
  ///
  /// - Parameters:
  ///   - limit: archives with a later date are left out.
  ///   - advice: the next step if an archive that may be the newest cannot be read.
  static func find(
    in stores: [any SnapshotStore], by limit: Timestamp? = nil, _ decryptor: AgeDecryptor?,
    advice: (StoredSnapshot) -> String
  ) async throws -> NewestArchive? {
    var stored: [StoredSnapshot] = []
    for store in stores {
      let all = try await explaining("Error listing \(store.name)") { try await store.restorable() }
      stored += all.filter { $0.id.time <= limit ?? $0.id.time }.map { StoredSnapshot($0, in: store) }
    }
    do throws(Failure) {
      return try await NewestArchive(among: stored, decryptor, now: WallClock.now())
    } catch {
      switch error {
      case .noArchive: return nil
      case .twoClusters(let text): throw CommandFailure("Error choosing the newest snapshot: \(text)")
      case .unreadable(let snapshot, let cause):
        throw CommandFailure("Error reading \(snapshot.place): \(describe(cause)). \(advice(snapshot))")
      }
    }
  }
}

/// How restores and drills read an archive.
extension StoredSnapshot {
  /// When the snapshot was taken, in whole seconds.
  var takenAt: Timestamp { Timestamp(seconds: archive.id.time.seconds) }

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
    try await explaining("Error reading \(place)") { try await read(with: reading) }
  }
}

/// Proves that the newest archive of each destination can be restored.
struct RestoreDrill: Sendable {
  /// How far the clock that named an archive may be ahead of this one.
  private static let clockOffsetMax = GoDuration.seconds(900)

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
    let found = try await NewestArchive.find(in: [store], encryption.decryptor()) { _ in
      "It may be the newest snapshot"
    }
    guard let found else { throw CommandFailure("\(store.name) has no snapshot") }
    let newest = found.first
    let metadata = try await newest.rehearse(encryption.decryptor())
    let now = WallClock.now()
    let isMisdated = newest.takenAt.since(now) > Self.clockOffsetMax
    guard ageMax == .zero || now.since(isMisdated ? found.savedAt : newest.takenAt) <= ageMax else {
      throw CommandFailure(
        isMisdated
          ? "The newest snapshot, \(newest.place), may be older than \(ageMax): its date is in the future"
          : "The newest snapshot, \(newest.place), is older than \(ageMax): it was taken at \(newest.takenAt)")
    }
    return "\(newest.place) can be restored: index \(metadata.index), taken at \(newest.takenAt)"
  }
}
