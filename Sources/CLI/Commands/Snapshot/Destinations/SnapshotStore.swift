import Model

/// Names an archive by the time at which it was taken.
struct ArchiveID: Sendable, Hashable, Comparable {
  /// Since 1970.
  var nanoseconds: Int64
  var isEncrypted = false

  var fileName: String { "consul-\(nanoseconds).snap" + (isEncrypted ? ".age" : "") }
  var time: Timestamp { Timestamp(unixNanoseconds: nanoseconds) }

  static func < (a: Self, b: Self) -> Bool { a.nanoseconds < b.nanoseconds }
}

extension ArchiveID {
  /// Nil for any other file, which is never touched. The number has 19 digits from 2001 on; the dates, seconds and counters by
  /// which people and scripts name their backups have fewer.
  init?(fileName: some StringProtocol) {
    guard let number = Int64(fileName.dropFirst("consul-".count).prefix { $0 != "." }),
      number >= 1_000_000_000_000_000_000
    else { return nil }
    self.init(nanoseconds: number, isEncrypted: fileName.hasSuffix(".age"))
    guard self.fileName == fileName else { return nil }
  }
}

/// What has the name of an archive in a store.
struct StoredArchive: Sendable, Hashable {
  var id: ArchiveID
  /// In bytes.
  var size: Int64
}

/// Where archives are kept.
protocol SnapshotStore: Sendable {
  /// The path or URL of the folder.
  var name: String { get }
  /// The path or URL that an archive has.
  func place(of id: ArchiveID) -> String
  /// Stores a verified archive, all of it or nothing.
  func add(_ path: String, as id: ArchiveID) async throws
  /// Those that retention applies to.
  func archives() async throws -> [StoredArchive]
  /// Those that can be fetched.
  func restorable() async throws -> [StoredArchive]
  /// Passes on the content of an archive, piece by piece.
  func fetch(_ archive: StoredArchive, _ take: ([UInt8]) throws -> Void) async throws
  /// Whether it can be restored, as far as the store can tell.
  func isWhole(_ archive: StoredArchive) -> Bool
  func remove(_ id: ArchiveID) async throws
}

/// Sorts the archives of a store, from the newest on, until enough good ones are found.
struct Retention: Equatable {
  private(set) var kept: [ArchiveID] = []
  /// Older than all that are kept.
  private(set) var surplus: [ArchiveID] = []
  /// These two kinds take no place among those that are kept, and are not deleted.
  private(set) var future: [ArchiveID] = []
  private(set) var damaged: [ArchiveID] = []

  init(_ stored: [StoredArchive], keeping count: Int, now: ArchiveID, isWhole: (StoredArchive) -> Bool) {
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
