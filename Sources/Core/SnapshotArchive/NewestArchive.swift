package import Model
package import ProconsulAge

/// A directory or bucket from which archives can be read.
package protocol ArchiveSource: Sendable {
  /// The path or URL of an archive.
  func place(of id: ArchiveID) -> String
  /// Passes the content of an archive to `take`, piece by piece. It need not pass more than `archive.size` bytes.
  func fetch(_ archive: StoredArchive, _ take: ([UInt8]) throws -> Void) async throws
}

extension ArchiveFolder: ArchiveSource {}

/// An archive, and where to read it.
package struct StoredSnapshot: Sendable {
  package let archive: StoredArchive
  package let source: any ArchiveSource

  package init(_ archive: StoredArchive, in source: any ArchiveSource) {
    self.archive = archive
    self.source = source
  }

  package var place: String { source.place(of: archive.id) }

  /// Reads and verifies the whole archive.
  package func read(with reading: ArchiveReading) async throws -> SnapshotArchiveMetadata {
    var reading = reading
    try await source.fetch(archive) { try reading.consume($0) }
    return try reading.finish()
  }

  /// The position that the archive claims. Reads only its beginning, if the metadata is there.
  fileprivate func position(_ decryptor: AgeDecryptor?) async throws -> ArchivePosition {
    let beginning = StoredArchive(id: archive.id, size: min(archive.size, ArchiveReading.beginningSize))
    var reading = try ArchiveReading(decryptor, state: { _ in })
    do {
      try await source.fetch(beginning) { try reading.consumeBeginning($0) }
    } catch {
      if reading.claimedPosition == nil { throw error }
    }
    if let position = reading.claimedPosition { return position }
    return ArchivePosition(try await read(with: ArchiveReading(decryptor, state: { _ in })))
  }
}

/// The archive that a recovery, a restore or a drill should use, according to `ArchiveChoice`.
package struct NewestArchive: Sendable {
  package enum Failure: Error {
    case noArchive
    /// An archive that may be the newest cannot be read.
    case unreadable(StoredSnapshot, any Error)
    /// The text names the newest archive of each cluster.
    case twoClusters(String)
  }

  /// The first of `copies`.
  package let first: StoredSnapshot
  /// The archives with the newest state. Whoever reads one has to verify it.
  package let copies: [StoredSnapshot]
  /// See `ArchiveChoice.savedAt`.
  package let savedAt: Timestamp
  /// A sentence for each archive that the operator might have expected instead.
  package let warnings: [String]

  /// - Parameter decryptor: nil without a key.
  package init(among stored: [StoredSnapshot], _ decryptor: AgeDecryptor?, now: Timestamp) async throws(Failure) {
    var errors: [Int: any Error] = [:]
    var candidates = stored.map { ArchiveChoice.Candidate(id: $0.archive.id, position: nil) }
    for (place, snapshot) in stored.enumerated() {
      do { candidates[place].position = try await snapshot.position(decryptor) } catch { errors[place] = error }
    }
    var choice = try Self.choose(candidates, stored, errors, now: now)
    // Damage could have lowered the index that an archive claims, and its hashes are at its end.
    var verified: Set<Int> = []
    while let place = choice.overruled.first(where: { !verified.contains($0) }) {
      verified.insert(place)
      do {
        _ = try await stored[place].read(with: ArchiveReading(decryptor, state: { _ in }))
        continue
      } catch {
        errors[place] = error
        candidates[place].position = nil
      }
      choice = try Self.choose(candidates, stored, errors, now: now)
    }
    first = stored[choice.copies[0]]
    copies = choice.copies.map { stored[$0] }
    savedAt = choice.savedAt
    let (foreign, unreadable) = (choice.ofOtherClusters, choice.unreadable)
    let misdated = choice.overruled.filter { !foreign.contains($0) }
    warnings =
      misdated.map { "\(stored[$0].place) has a later date, but an earlier state" }
      + foreign.map { "\(stored[$0].place) is from another cluster, which seems to have ended earlier" }
      + unreadable.map { "\(stored[$0].place) cannot be read, but has an earlier date" }
  }

  private static func choose(
    _ candidates: [ArchiveChoice.Candidate], _ stored: [StoredSnapshot], _ errors: [Int: any Error], now: Timestamp
  ) throws(Failure) -> ArchiveChoice {
    do {
      return try ArchiveChoice(candidates, now: now)
    } catch {
      switch error {
      case .noArchive: throw .noArchive
      case .unreadable(let place): throw .unreadable(stored[place], errors[place] ?? SnapshotArchiveError.empty)
      case .twoClusters(let latest, let recovered):
        throw .twoClusters(
          """
          the snapshots are from two clusters: that of \(stored[latest].place) has the latest date, but that of \
          \(stored[recovered].place) was recovered later. Restore one of these files by its name, or move the \
          snapshots of the other cluster away
          """)
      }
    }
  }
}
