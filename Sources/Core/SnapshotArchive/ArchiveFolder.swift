import Crypto
import ProconsulFiles
import ProconsulSystem
import Synchronization
import SystemPackage

/// Snapshot archives in a local directory.
package final class ArchiveFolder: Sendable {
  private struct DifferentCopy: Error, CustomStringConvertible {
    var description: String { "the copy differs from the original file" }
  }

  package let folder: String
  /// The archives that have passed verification, so that each is read only once.
  private let verified = Mutex<Set<StoredArchive>>([])

  package init(_ folder: String) { self.folder = folder }

  package func place(of id: ArchiveID) -> String { "\(folder)/\(id.fileName)" }

  package func add(_ source: String, as id: ArchiveID) throws {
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
    guard try Self.digest(of: partial) == Self.digest(of: source) else { throw DifferentCopy() }
    try FileSystem.move(partial, to: target)
  }

  private static func digest(of path: String) throws -> SHA256.Digest {
    var hash = SHA256()
    try Files.forEachPiece(of: path) { hash.update(bufferPointer: $0) }
    return hash.finalize()
  }

  package func fetch(_ archive: StoredArchive, _ take: ([UInt8]) throws -> Void) throws {
    try Files.forEachPiece(of: place(of: archive.id)) { try take(Array($0)) }
  }

  package func archives() throws -> [StoredArchive] {
    let found = try FileSystem.names(in: folder).compactMap { name -> StoredArchive? in
      guard let id = ArchiveID(fileName: name),
        let status = try? FileSystem.status(of: place(of: id), followsLinks: false),
        status.kind == .regular
      else { return nil }
      return StoredArchive(id: id, size: status.size)
    }
    verified.withLock { $0.formIntersection(found) }
    return found
  }

  package func isWhole(_ archive: StoredArchive) -> Bool {
    // An encrypted archive cannot be verified without the key. It was verified before it got its final name.
    if archive.id.isEncrypted { return archive.size > 0 }
    if verified.withLock({ $0.contains(archive) }) { return true }
    guard (try? Self.verify(place(of: archive.id))) != nil else { return false }
    verified.withLock { _ = $0.insert(archive) }
    return true
  }

  /// Reads an unencrypted archive to its end.
  package static func verify(_ path: String) throws {
    let reader = try SnapshotArchiveReader { _ in }
    try Files.forEachPiece(of: path) { try reader.consume($0) }
    _ = try reader.finish()
  }

  package func remove(_ id: ArchiveID) throws {
    try FileSystem.removeFile(place(of: id))
  }
}
