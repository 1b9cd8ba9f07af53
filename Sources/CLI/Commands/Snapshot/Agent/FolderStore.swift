import ConsulClient
import ProconsulFiles
import ProconsulSystem
import Synchronization
import SystemPackage

/// Archives in a folder of this machine.
final class FolderStore: SnapshotStore {
  private let folder: String
  /// Each is read once.
  private let verified = Mutex<Set<StoredArchive>>([])

  /// - Throws: if the folder does not exist. It is not created, since that would hide a volume that is not mounted.
  init(_ folder: String) throws(FileError) {
    _ = try FileReader.list(folder)
    self.folder = folder
  }

  func place(of id: ArchiveID) -> String { "\(folder)/\(id.fileName)" }

  func add(_ source: String, as id: ArchiveID) throws {
    do { try FileSystem.makeHardLink(to: source, at: place(of: id)) } catch { try copy(source, to: place(of: id)) }
    // The new name has to be on disk before older archives are deleted.
    do {
      try FileSystem.synchronizeDirectory(folder)
    } catch {
      // Some network file systems cannot sync a directory.
      guard error.code == .invalidArgument else { throw error }
    }
  }

  private func copy(_ source: String, to target: String) throws {
    let partial = target + ".partial"
    defer { try? FileSystem.removeFile(partial) }
    let output = try OpenFile(partial, .overwrite)
    try Files.forEachPiece(of: source) { try output.write($0) }
    try output.synchronize()
    _ = try SnapshotFile(partial).read { _ in }
    try FileSystem.move(partial, to: target)
  }

  func archives() throws -> [StoredArchive] {
    let found = try FileReader.list(folder).compactMap { name -> StoredArchive? in
      guard let id = ArchiveID(fileName: name),
        let status = try? FileSystem.status(of: place(of: id), followsLinks: false),
        status.kind == .regular
      else { return nil }
      return StoredArchive(id: id, size: status.size)
    }
    verified.withLock { $0.formIntersection(found) }
    return found
  }

  func isWhole(_ archive: StoredArchive) -> Bool {
    if verified.withLock({ $0.contains(archive) }) { return true }
    guard (try? SnapshotFile(place(of: archive.id)).read { _ in }) != nil else { return false }
    verified.withLock { _ = $0.insert(archive) }
    return true
  }

  func remove(_ id: ArchiveID) throws {
    try FileSystem.removeFile(place(of: id))
  }
}
