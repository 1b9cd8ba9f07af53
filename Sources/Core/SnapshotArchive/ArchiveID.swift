package import Model

/// Names an archive by the time at which it was taken.
package struct ArchiveID: Sendable, Hashable, Comparable {
  /// The time of the snapshot, in nanoseconds since 1970.
  package var nanoseconds: Int64
  package var isEncrypted = false

  package init(nanoseconds: Int64, isEncrypted: Bool = false) {
    self.nanoseconds = nanoseconds
    self.isEncrypted = isEncrypted
  }

  package var fileName: String { "consul-\(nanoseconds).snap" + (isEncrypted ? ".age" : "") }
  package var time: Timestamp { Timestamp(unixNanoseconds: nanoseconds) }

  package static func < (a: Self, b: Self) -> Bool { a.nanoseconds < b.nanoseconds }
}

extension ArchiveID {
  /// Parses the file name of an archive. Returns nil for any other file, which is then never touched.
  ///
  /// The number must have 19 digits, as all timestamps since September 2001 do. The dates, seconds and counters in the
  /// names of manual or scripted backups have fewer.
  package init?(fileName: some StringProtocol) {
    guard let number = Int64(fileName.dropFirst("consul-".count).prefix { $0 != "." }),
      number >= 1_000_000_000_000_000_000
    else { return nil }
    self.init(nanoseconds: number, isEncrypted: fileName.hasSuffix(".age"))
    guard self.fileName == fileName else { return nil }
  }
}

/// A file or object in a store that is named like an archive.
package struct StoredArchive: Sendable, Hashable {
  package var id: ArchiveID
  /// The size in bytes.
  package var size: Int64

  package init(id: ArchiveID, size: Int64) {
    self.id = id
    self.size = size
  }
}

/// Decides which archives of a store to keep. It examines them from the newest to the oldest, until it has found enough
/// intact ones.
package struct ArchiveRetention: Equatable {
  package private(set) var kept: [ArchiveID] = []
  /// The archives to delete, which are older than all kept ones.
  package private(set) var surplus: [ArchiveID] = []
  /// Archives that stay although their date is too old, because a kept one with a later date has an earlier state.
  package private(set) var spared: [ArchiveID] = []
  /// Archives that are dated in the future, or damaged, do not count as kept, and are not deleted.
  package private(set) var future: [ArchiveID] = []
  package private(set) var damaged: [ArchiveID] = []

  /// - Parameter position: nil if the store cannot tell. An index only ever saves an archive: if it decided alone, a
  ///   cluster whose disks were rolled back would lose each new archive at once.
  package init(
    _ stored: [StoredArchive], keeping count: Int, now: ArchiveID, isWhole: (StoredArchive) -> Bool,
    position: (StoredArchive) -> ArchivePosition? = { _ in nil }
  ) {
    var keptPositions: [ArchivePosition] = []
    for archive in stored.sorted(by: { $0.id > $1.id }) {
      if archive.id > now {
        future.append(archive.id)
      } else if kept.count == count {
        let isLater = position(archive).map { keptPositions.contains(where: $0.follows) } ?? false
        if isLater, isWhole(archive) { spared.append(archive.id) } else { surplus.append(archive.id) }
      } else if isWhole(archive) {
        kept.append(archive.id)
        if let known = position(archive) { keptPositions.append(known) }
      } else {
        damaged.append(archive.id)
      }
    }
  }

  /// The archive from whose date the next one is due; nil if none counts.
  package static func latest(
    of stored: [StoredArchive], now: ArchiveID, isWhole: (StoredArchive) -> Bool,
    position: (StoredArchive) -> ArchivePosition?
  ) -> ArchiveID? {
    let retention = ArchiveRetention(stored, keeping: 1, now: now, isWhole: isWhole, position: position)
    return retention.spared.first ?? retention.kept.first
  }
}
