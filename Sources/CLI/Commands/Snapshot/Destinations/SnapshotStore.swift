import ConsulClient
import ProconsulSnapshotArchive

/// A destination that stores snapshot archives.
protocol SnapshotStore: ArchiveSource {
  /// The path or URL of the directory that holds the archives.
  var name: String { get }
  /// Stores a verified archive atomically.
  func add(_ path: String, as id: ArchiveID) async throws
  /// The archives that retention applies to.
  func archives() async throws -> [StoredArchive]
  /// The archives that can be fetched, including one with a static name.
  func restorable() async throws -> [StoredArchive]
  /// Whether the archive can be restored, as far as the store can determine.
  func isWhole(_ archive: StoredArchive) -> Bool
  /// Nil if the store cannot tell without a key, or without the permission to read.
  func position(of archive: StoredArchive) -> ArchivePosition?
  func remove(_ id: ArchiveID) async throws
}

extension ArchiveFolder: SnapshotStore {
  /// - Throws: if the directory does not exist. It is not created, because that would hide an unmounted volume.
  convenience init(existing folder: String) throws(FileError) {
    _ = try FileReader.list(folder)
    self.init(folder)
  }

  var name: String { folder }

  func restorable() throws -> [StoredArchive] { try archives() }
}
