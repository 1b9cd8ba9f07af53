package import Model

/// Names an archive by the time at which it was taken.
package struct ArchiveID: Sendable, Hashable, Comparable {
  /// Since 1970.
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
  /// Nil for any other file, which is never touched. The number has 19 digits from 2001 on; the dates, seconds and counters by
  /// which people and scripts name their backups have fewer.
  package init?(fileName: some StringProtocol) {
    guard let number = Int64(fileName.dropFirst("consul-".count).prefix { $0 != "." }),
      number >= 1_000_000_000_000_000_000
    else { return nil }
    self.init(nanoseconds: number, isEncrypted: fileName.hasSuffix(".age"))
    guard self.fileName == fileName else { return nil }
  }
}

/// What has the name of an archive in a store.
package struct StoredArchive: Sendable, Hashable {
  package var id: ArchiveID
  /// In bytes.
  package var size: Int64

  package init(id: ArchiveID, size: Int64) {
    self.id = id
    self.size = size
  }
}

/// Sorts the archives of a store, from the newest on, until enough good ones are found.
package struct ArchiveRetention: Equatable {
  package private(set) var kept: [ArchiveID] = []
  /// Older than all that are kept.
  package private(set) var surplus: [ArchiveID] = []
  /// These two kinds take no place among those that are kept, and are not deleted.
  package private(set) var future: [ArchiveID] = []
  package private(set) var damaged: [ArchiveID] = []

  package init(_ stored: [StoredArchive], keeping count: Int, now: ArchiveID, isWhole: (StoredArchive) -> Bool) {
    for archive in stored.sorted(by: { $0.id > $1.id }) {
      if archive.id > now {
        future.append(archive.id)
      } else if kept.count == count {
        surplus.append(archive.id)
      } else if isWhole(archive) {
        kept.append(archive.id)
      } else {
        damaged.append(archive.id)
      }
    }
  }
}
