import ConsulClient
import Glibc
import ProconsulFiles
import Synchronization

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
    if link(source, place(of: id)) != 0 { try copy(source, to: place(of: id)) }
    // The new name has to be on disk before older archives are deleted.
    let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw FileError(operation: "open", path: folder, code: errno) }
    defer { close(descriptor) }
    guard fsync(descriptor) == 0 || errno == EINVAL else {
      throw FileError(operation: "sync", path: folder, code: errno)
    }
  }

  private func copy(_ source: String, to target: String) throws {
    let partial = target + ".partial"
    defer { unlink(partial) }
    let output = try OutputFile(partial)
    try Files.forEachPiece(of: source) { try output.write(Array($0)) }
    try output.finish()
    _ = try SnapshotFile(partial).read { _ in }
    guard rename(partial, target) == 0 else { throw FileError(operation: "rename", path: partial, code: errno) }
  }

  func archives() throws -> [StoredArchive] {
    let found = try FileReader.list(folder).compactMap { name -> StoredArchive? in
      var status = stat()
      guard let id = ArchiveID(fileName: name), lstat(place(of: id), &status) == 0, status.st_mode & S_IFMT == S_IFREG
      else { return nil }
      return StoredArchive(id: id, size: Int64(status.st_size))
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
    guard unlink(place(of: id)) == 0 || errno == ENOENT else {
      throw FileError(operation: "remove", path: place(of: id), code: errno)
    }
  }
}
