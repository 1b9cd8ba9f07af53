import ConsulClient
import Glibc
import ProconsulFiles

/// Archives in a folder of this machine.
struct FolderStore: SnapshotStore {
  private let folder: String

  /// - Throws: if the folder does not exist. It is not created, since that would hide a volume that is not mounted.
  init(_ folder: String) throws(FileError) {
    _ = try FileReader.list(folder)
    self.folder = folder
  }

  var description: String { folder }

  private func path(_ id: ArchiveID) -> String { "\(folder)/\(id.fileName)" }

  func add(_ source: String, as id: ArchiveID) throws {
    if link(source, path(id)) != 0 { try copy(source, to: path(id)) }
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

  func archives() throws -> [ArchiveID] { try FileReader.list(folder).compactMap { ArchiveID(fileName: $0) } }

  func remove(_ id: ArchiveID) throws {
    guard unlink(path(id)) == 0 || errno == ENOENT else {
      throw FileError(operation: "remove", path: path(id), code: errno)
    }
  }
}
