import ConsulClient
import ProconsulSnapshotArchive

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

extension ArchiveFolder: SnapshotStore {
  /// - Throws: if the folder does not exist. It is not created, since that would hide a volume that is not mounted.
  convenience init(existing folder: String) throws(FileError) {
    _ = try FileReader.list(folder)
    self.init(folder)
  }

  var name: String { folder }

  func restorable() throws -> [StoredArchive] { try archives() }
}
